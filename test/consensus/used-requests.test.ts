/** Which changes make a client's request numbers begin again, also when a node replays several of them. */
import test from "ava";
import { clientOf, createCommandPool } from "../../consensus/pacing/command-pool.ts";
import { markUsed } from "../../consensus/used-requests.ts";
import { encodeChange, type Step } from "../../wire/change.ts";
import { changerIdOf } from "../../wire/configuration.ts";
import { type Entries, gather } from "../../wire/entries.ts";
import type { LogIndex } from "../../wire/types.ts";
import { commands, config, none } from "./bench.ts";

const highest = Number.MAX_SAFE_INTEGER;
const empty = new Uint8Array(0);
const member = { id: 7, name: "client", publicKey: new Uint8Array(32), peers: "", clients: "" };

function changeOf(step: Step): Entries {
  const data = encodeChange({ base: 0, steps: [{ step }], approvals: [] });
  const entries = commands([1], 1, changerIdOf(0));
  entries.ends[0] = data.length;
  entries.payloadEnds[0] = data.length;
  return { ...entries, data };
}

const stolen = changeOf({ $case: "put", value: { role: "client", member, possession: empty, consent: empty } });
const agreed = changeOf({
  $case: "put",
  value: { role: "client", member, possession: empty, consent: new Uint8Array(64) },
});
const rules3 = changeOf({ $case: "rules", value: 3 });

/** The client's highest number after the thief's command at index 1, these changes, and its own command number 5. */
function highestAfter(rules: number, changes: readonly Entries[], retiredAt: number): number {
  const rows = [commands([highest]), ...changes, commands([5])].map((entries) => ({ entries, row: 0 }));
  const segment = { first: 1 as LogIndex, entries: gather(rows, config.allocate), hashes: empty };
  const retired = [{ role: "client", id: member.id, publicKey: empty, lastIndex: retiredAt }];
  const pool = createCommandPool(() => 0);
  markUsed(pool, [segment], rules, { ...none.configuration, retired, rules: 3 });
  return clientOf(pool, member.id).committed.highest;
}

test("numbers begin again only if rules 3 were in force when the stolen key was replaced", (t) => {
  t.is(highestAfter(3, [stolen], 2), 5);
  t.is(highestAfter(2, [rules3, stolen], 3), 5);
  t.is(highestAfter(2, [stolen, rules3], 2), highest);
});

test("numbers go on if the old key consents, or if a change keeps the key, whose commands could be replayed", (t) => {
  t.is(highestAfter(3, [agreed], 2), highest);
  t.is(highestAfter(3, [stolen], 99), highest);
});
