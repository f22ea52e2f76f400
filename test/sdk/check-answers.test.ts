/** `checkAnswers` accepts what f+1 validators signed, and detects a gateway that changes or invents a result. */
import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import test from "ava";
import { renderGenesis } from "../../config/files/genesis-file.ts";
import { sha256 } from "../../pools/sha256.ts";
import { checkAnswers } from "../../sdk/check-answers.ts";
import { encodeOutcome } from "../../state-machine/outcome-bytes.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { encodeResponse, putResult, resultBytesOver } from "../../wire/results.ts";
import { seal } from "../../wire/signature-input.ts";
import type { ClientId, Genesis, LogIndex, NodeId, RequestId } from "../../wire/types.ts";

const keys = Array.from({ length: 5 }, () => generateKeyPairSync("ed25519"));
const publicKey = (key: KeyObject | undefined) =>
  new Uint8Array(key?.export({ format: "der", type: "spki" }).subarray(-32) ?? []);
const member = (id: number, key: number) => ({ id, name: `member${key}`, publicKey: publicKey(keys[key]?.publicKey) });
const genesis: Genesis = {
  name: "answers",
  validators: [0, 1, 2, 3].map((id) => member(id, id)),
  clients: [member(7, 4)],
  admins: [],
};
const file = JSON.parse(renderGenesis(genesis));
const cluster = clusterIdOf(sha256, genesis);
const changes = [{ key: "Acct1", before: null, after: "5%1" }];

/** What a validator signs about request 9 of client 7. */
function answer(node: number, text = "Success", index = 12, client = 7, signer = node): string {
  const outcome = encodeOutcome({ ok: true, text, diff: changes });
  const results = new Uint8Array(outcome.length + resultBytesOver);
  const end = putResult(results, 0, 9 as RequestId, index as LogIndex, outcome);
  const signed = encodeResponse(cluster, node as NodeId, client as ClientId, results.subarray(0, end), false);
  const key = keys[signer]?.privateKey;
  if (key === undefined) throw new Error("no such key");
  const frame = seal(sha256, "commandResponse", signed, (input) => new Uint8Array(sign(null, input, key)));
  return Buffer.from(frame).toString("base64");
}

const check = (...answers: string[]) => checkAnswers(file, { client: 7, request: 9 }, answers);

test("two of four validators that agree are enough, also next to a liar", (t) => {
  const value = { client: 7, request: 9, index: 12, nodes: [0, 3], ok: true, text: "Success", changes };
  t.deepEqual(check(answer(0), answer(3)), { ok: true, value });
  t.deepEqual(check(answer(0), answer(1, "Lie"), answer(3)), { ok: true, value });
});

test("fewer, other or forged answers prove nothing", (t) => {
  for (const answers of [
    [],
    [answer(0)],
    [answer(0), answer(0)],
    [answer(0), answer(1, "Lie")],
    [answer(0), answer(1, "Success", 13)],
    [answer(0), answer(1, "Success", 12, 8)],
    [answer(0), answer(1, "Success", 12, 7, 0)],
    [answer(0), "no base64!"],
  ]) {
    t.false(check(...answers).ok);
  }
});

test("a verdict does not depend on the answers that were checked before", (t) => {
  const true0 = answer(0);
  const true1 = answer(1);
  const forged = answer(1, "Success", 12, 7, 0);
  const lie = answer(1, "Lie", 12, 7, 0);
  const seconds = [true1, true1, forged, forged, true1, lie, lie, true0, true1];
  const asked = { client: 7, request: 9 };
  // A new copy of the genesis has no remembered answers.
  const plain = seconds.map((second) => checkAnswers(structuredClone(file), asked, [true0, second]));
  t.deepEqual(
    plain.map(({ ok }) => ok),
    seconds.map((second) => second === true1),
  );
  t.deepEqual(
    seconds.map((second) => check(true0, second)),
    plain,
  );
  t.false(checkAnswers(file, { ...asked, request: 10 }, [true0, true1]).ok);
  t.false(checkAnswers(file, { ...asked, client: 8 }, [true0, true1]).ok);
});
