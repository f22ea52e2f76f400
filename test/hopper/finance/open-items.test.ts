/** The commands of the examples cost about the same however many items are open. time-open-items.ts measures their time. */
import test from "ava";
import { cases } from "../../search-size.ts";
import { bookLoad, holdsLoad } from "./open-items.ts";

for (const load of [bookLoad, holdsLoad]) {
  test(`${load.name}: gas does not grow with the open items`, (t) => {
    const [few = 0, many = 0] = [100, cases(20_000)].map((open) => {
      const { step } = load(open);
      return Array.from({ length: 200 }, step).reduce((sum, gas) => sum + gas);
    });
    t.true(few > 0 && many < 1.1 * few, `${few} and ${many} gas`);
  });
}
