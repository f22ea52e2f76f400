/** Earlier releases are upgraded under load. */
import { testUpgrade } from "./busy-upgrade.ts";
import { olderReleases } from "./releases.ts";

for (const release of olderReleases) testUpgrade(release, "single");
