/** The last release is upgraded under load. CI's stage `release` repeats this in the layout `spread`. */
import { layoutOfRun } from "../e2e/cluster-processes.ts";
import { testUpgrade } from "./busy-upgrade.ts";
import { lastRelease } from "./releases.ts";

testUpgrade(lastRelease, layoutOfRun);
