/** The last release shares a cluster with this version, and so does one with rules 1. */
import { testMixed } from "./mixed-versions.ts";
import { lastRelease } from "./releases.ts";

testMixed({ version: "0.2", commit: "2f4031a", rules: 1 });
testMixed(lastRelease);
