/** The last release shares a cluster with this version, and so does one with rules 1. */
import { testMixed } from "./mixed-versions.ts";

testMixed("0.2", "2f4031a", 1);
testMixed("0.12", "7e60e4af", 6);
