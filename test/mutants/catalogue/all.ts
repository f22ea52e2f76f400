/** Every mutant. */

import type { Mutant } from "../mutant.ts";
import { appendMutants } from "./appends.ts";
import { catchUpMutants } from "./catching-up.ts";
import { certificateMutants } from "./certificates.ts";
import { changeMutants } from "./changes.ts";
import { clientMutants } from "./clients.ts";
import { commitMutants } from "./commits.ts";
import { electionMutants } from "./elections.ts";
import { floodMutants } from "./floods.ts";
import { linkMutants } from "./links.ts";
import { partMutants } from "./parts.ts";
import { pingMutants } from "./pings.ts";
import { reportMutants } from "./reports.ts";
import { waitMutants } from "./waits.ts";

export const allMutants: readonly Mutant[] = [
  ...certificateMutants,
  ...electionMutants,
  ...appendMutants,
  ...commitMutants,
  ...clientMutants,
  ...waitMutants,
  ...linkMutants,
  ...pingMutants,
  ...partMutants,
  ...floodMutants,
  ...reportMutants,
  ...catchUpMutants,
  ...changeMutants,
];
