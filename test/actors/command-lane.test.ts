/** Clients take turns at the verifier, also between the parts of one message, and none uses up another's room. */
import test from "ava";
import { admit } from "../../actors/receiver/admission.ts";
import { partsOf } from "../../actors/receiver/command-parts.ts";
import { column, numberAt, rowCount } from "../../actors/receiver/command-rows.ts";
import type { ClientId, NodeId } from "../../wire/types.ts";
import fc from "../properties.ts";
import { commandOf, frameOf, members } from "../wire/cluster.ts";
import { receiverBench } from "./receiver-bench.ts";

const commandAs = (client: number, request: number): Uint8Array => commandOf(client, request, new Uint8Array(8));
const relayOf = (commands: readonly Uint8Array[]): Uint8Array =>
  frameOf({ $case: "relay", value: { node: 2 as NodeId, commands } });

/** Client and request of each command that goes to consensus, in order. */
function passed({ posts }: ReturnType<typeof receiverBench>): string[] {
  return posts.flatMap(({ mail }) => {
    if (mail.kind !== "commands") return [];
    const { clients, requests } = mail.entries;
    return [...clients].map((client, row) => `${client}/${requests[row]}`);
  });
}

test("a message is split where the client changes or a part is large; the parts keep all commands in order", async (t) => {
  const clients = fc.array(fc.constantFrom(7, 8), { minLength: 1, maxLength: 30 });
  const works = fc.array(fc.constantFrom(0, 250, 100_000), { minLength: 30, maxLength: 30 });
  await fc.assert(
    fc.property(clients, works, (of, work) => {
      const commands = of.map((client, i) => commandAs(client, i + 1));
      const admitted = admit(members, "peer", relayOf(commands));
      if (!admitted.ok) return t.fail(admitted.reason);
      let row = 0;
      const parts = partsOf(admitted.value, () => work[row++] ?? 0);
      const cut = parts.flatMap(({ admitted: part, client, room }) => {
        t.true(room <= 256 || rowCount(part.commands) === 1);
        return Array.from({ length: rowCount(part.commands) }, (_, i) => {
          const at = (which: Parameters<typeof numberAt>[2]) => numberAt(part.commands, i, which);
          t.is(at(column.client), Number(client));
          return part.frame.slice(at(column.start), at(column.end));
        });
      });
      t.deepEqual(cut, commands);
      return undefined;
    }),
    { numRuns: 50 },
  );
});

test("after a client's message of thousands of commands, another client's command is in the next batch", (t) => {
  const bench = receiverBench();
  const many = Array.from({ length: 3000 }, (_, i) => commandAs(7, i + 1));
  bench.frame("client", frameOf({ $case: "commandBatch", value: { client: 7 as ClientId, commands: many } }), 1);
  bench.frame("client", commandAs(8, 1), 2);
  // Two batches were at the verifier before the second client's command arrived.
  for (let i = 0; i < 3; i++) bench.answer();
  t.true(passed(bench).includes("8/1"));
  bench.answerAll();
  t.deepEqual(
    passed(bench).filter((one) => one.startsWith("7/")),
    many.map((_, i) => `7/${i + 1}`),
  );
});

test("a client that uses all its room at consensus leaves some for others", (t) => {
  const bench = receiverBench(1000);
  for (let i = 1; i <= 1000; i++) bench.frame("client", commandAs(7, i), 1);
  bench.answerAll();
  const filled = passed(bench).length;
  t.true(filled >= 500 && filled < 800, `${filled}`);
  bench.frame("client", commandAs(8, 1), 2);
  bench.answerAll();
  t.is(passed(bench).at(-1), "8/1");
  bench.mail({ kind: "credit", room: [[7 as ClientId, filled]] });
  bench.answerAll();
  t.true(passed(bench).length > filled + 1);
});
