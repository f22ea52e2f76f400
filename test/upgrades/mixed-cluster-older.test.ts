/** Earlier releases share a cluster with this version. */
import { testMixed } from "./mixed-versions.ts";

testMixed("0.4", "c63d8f04", 4);
testMixed("0.5", "44803890", 5);
testMixed("0.6", "f0ddd487", 5);
testMixed("0.7", "413c29b2", 6);
testMixed("0.8", "13ec86c5", 6);
testMixed("0.9", "ce58d4c8", 6);
testMixed("0.10", "b42896e6", 6);
testMixed("0.11", "1e6131c9", 6);
