/** Earlier releases share a cluster with this version. */
import { testMixed } from "./mixed-versions.ts";
import { olderReleases } from "./releases.ts";

for (const release of olderReleases) testMixed(release);
