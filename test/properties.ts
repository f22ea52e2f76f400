/** fast-check, with the seed of search-size.ts for every property. A failure prints that seed. Lint allows no other import of the package. */
import * as fc from "fast-check";
import { cases, searchSeed } from "./search-size.ts";

fc.configureGlobal({ seed: searchSeed, numRuns: cases(100) });

export type { Arbitrary, Property } from "fast-check";
export default fc;
