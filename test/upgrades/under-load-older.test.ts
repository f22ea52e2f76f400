/** Earlier releases are upgraded under load. */
import { testUpgrade } from "./busy-upgrade.ts";

testUpgrade("0.4", "c63d8f04", 4, "single");
testUpgrade("0.5", "44803890", 5, "single");
testUpgrade("0.6", "f0ddd487", 5, "single");
testUpgrade("0.7", "413c29b2", 6, "single");
testUpgrade("0.8", "13ec86c5", 6, "single");
testUpgrade("0.9", "ce58d4c8", 6, "single");
testUpgrade("0.10", "b42896e6", 6, "single");
testUpgrade("0.11", "1e6131c9", 6, "single");
