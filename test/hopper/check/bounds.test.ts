/** Every node checks each published module, so checking has to end. test/speed/checker.test.ts bounds its time. */
import test from "ava";
import { checkAndLower, hostileModules } from "./hostile-modules.ts";

for (const [what, source] of hostileModules) {
  test(`checking ends with ${what}`, (t) => t.notThrows(() => checkAndLower(source)));
}
