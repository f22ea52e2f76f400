/** When a new client's core numbers its first command, and how. The test owns the clocks and delays the answers. */
import test from "ava";
import { scaledLimits } from "../../client/client.ts";
import { createJob } from "../../client/core/command.ts";
import { createIdentity } from "../../client/core/identity.ts";
import { patienceMs, restMs } from "../../client/core/numbering.ts";
import { type Event, tickMs } from "../../client/core/protocol.ts";
import { createQuery } from "../../client/core/queries.ts";
import { createState } from "../../client/core/state.ts";
import { step } from "../../client/core/step.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { seal } from "../../wire/signature-input.ts";
import { type ClientId, type LogIndex, type NodeId, type RequestId, sameBytes } from "../../wire/types.ts";
import { encodeUsedNumbers, numbersQuestion } from "../../wire/used-numbers.ts";
import { clientName, nodeName, simMembers } from "../sim/cluster.ts";
import { idealCrypto, seedFor } from "../sim/crypto.ts";
import { createSchedule } from "../sim/schedule.ts";

const used = 1_800_000_000_000_000;
const yearMicros = 365 * 86_400 * 1e6;
/** More than next-number.ts adds to the highest used number. */
const leadMax = 2 ** 24;

/** A validator's answers to one question, each with its delay. */
type Replies = readonly (readonly [delayMs: number, outcome: Uint8Array])[];

const reports = (number: number, delayMs = 0): Replies => [
  [delayMs, encodeUsedNumbers({ command: number, query: number })],
];
const silent: Replies = [];
const isNear = (request: number | undefined, number = used): boolean =>
  request !== undefined && request > number && request < number + leadMax;

/** A client of four validators, whose clock is a year ahead. It is connected to those in `validators`, which may change. */
function clientOf(validators: Replies[], timeoutScale = 1) {
  const crypto = idealCrypto();
  const members = simMembers(crypto, 4, 1, true);
  const { cluster, hash } = members;
  const client = 0 as ClientId;
  const signAs = (name: string) => (input: Uint8Array) => crypto.engine.sign(input, seedFor(name));
  const identity = createIdentity(cluster, client, hash, signAs(clientName(0)));
  const schedule = createSchedule();
  const state = createState({
    ...{ cluster, client, hash, verify: crypto.engine.verify, inForce: members, trust: undefined, dialed: 4 },
    limits: scaledLimits(timeoutScale),
    greeting: identity.hello,
    key: { identity, clockMicros: () => used + yearMicros + 1000 * schedule.now() },
  });
  const sent: { readonly kind: string; readonly request: number; readonly at: number }[] = [];

  function answer(node: NodeId, request: RequestId): void {
    for (const [delayMs, outcome] of validators[node] ?? []) {
      const value = { node, client, request, index: 0 as LogIndex, outcome };
      const signed = encodeSigned(cluster, node, { $case: "queryResponse", value });
      const frame = seal(hash, "queryResponse", signed, signAs(nodeName(node)));
      schedule.after(delayMs, () => handle({ kind: "frame", node, frame }));
    }
  }
  function handle(event: Event): void {
    for (const effect of step(state, event, schedule.now())) {
      if (effect.kind === "wake") schedule.after(0, () => handle({ kind: "woken" }));
      if (effect.kind !== "send") continue;
      const opened = open(effect.frame, cluster);
      if (!opened.ok) throw new Error(opened.reason);
      const { body } = opened.value;
      if (body.$case === "query" && sameBytes(body.value.question, numbersQuestion))
        answer(effect.node, body.value.request);
      else sent.push({ kind: body.$case, request: Object(body.value).request, at: schedule.now() });
    }
  }
  function tick(): void {
    handle({ kind: "tick" });
    schedule.after(tickMs, tick);
  }
  for (const node of validators.keys()) handle({ kind: "opened", node: node as NodeId });
  tick();
  return {
    handle,
    send: () => handle({ kind: "start", job: createJob([Uint8Array.of(1)], false, false) }),
    passTime: (ms: number): void => {
      const end = schedule.now() + ms;
      while (schedule.now() <= end) schedule.step();
    },
    sentOf: (kind: string) => sent.filter((message) => message.kind === kind),
  };
}

function firstCommand(validators: Replies[], timeoutScale = 1) {
  const { send, passTime, sentOf } = clientOf(validators, timeoutScale);
  send();
  passTime(100_000);
  return sentOf("command")[0];
}

for (const lateMs of [500, 5_000, 60_000]) {
  test(`a client waits for answers that are ${lateMs} ms late, and its clock does not matter`, (t) => {
    const command = firstCommand(Array(4).fill(reports(used, lateMs)));
    t.is(command?.at, lateMs);
    t.true(isNear(command?.request));
  });
}

const lies = {
  "too low": reports(0),
  "too high": reports(used + yearMicros),
  "no number": [[0, Uint8Array.of(0, 0, 0)]],
} as const;

for (const [name, lie] of Object.entries(lies)) {
  test(`a liar's quick answer that is ${name} does not stand in for late ones`, (t) => {
    const command = firstCommand([lie, reports(used), reports(used, 5_000), reports(used, 9_000)]);
    t.is(command?.at, 5_000);
    t.true(isNear(command?.request));
    t.is(firstCommand([lie, reports(used)]), undefined);
  });
}

test("a liar cannot take back the answer that has proven a number", (t) => {
  const { send, passTime, sentOf } = clientOf([[...reports(used), ...reports(0, 900)], reports(used), silent, silent]);
  passTime(1_000);
  send();
  passTime(1);
  t.true(isNear(sentOf("command")[0]?.request));
});

test("n-f answers are enough at once, and f+1 equal ones after a wait that follows timeoutScale", (t) => {
  const honest = reports(used);
  for (const scale of [1, 10]) {
    t.is(firstCommand([honest, honest, reports(used - 5), silent], scale)?.at, 0);
    t.is(firstCommand([honest, honest, silent, silent], scale)?.at, scale * patienceMs);
    t.is(firstCommand([honest, honest], scale)?.at, scale * 250);
    t.is(firstCommand([honest, honest, honest], scale)?.at, 250, "one absent validator costs no more at any scale");
  }
});

test("a client greets and asks again if answers are lost or differ", (t) => {
  for (const before of [silent, reports(used - 5)]) {
    const validators = [reports(used), before];
    const { send, passTime, sentOf } = clientOf(validators);
    send();
    passTime(9_000);
    t.deepEqual(sentOf("command"), []);
    validators[1] = reports(used);
    passTime(scaledLimits().minMs);
    t.true(isNear(sentOf("command")[0]?.request));
    t.true(sentOf("hello").some(({ at }) => at === sentOf("command")[0]?.at));
  }
});

test("a client that reaches only f+1 validators gets a number while another process uses its key", (t) => {
  const validators = [reports(used), reports(used + 5, 400)];
  const { send, passTime, sentOf } = clientOf(validators);
  send();
  for (let round = 1; round <= 3; round++) {
    validators.splice(0, 2, reports(used + 100 * round), reports(used + 100 * round + 5, 400));
    passTime(scaledLimits().minMs);
  }
  t.true(isNear(sentOf("command")[0]?.request));
});

test("after a rest, a client waits again for the numbers that other processes have used", (t) => {
  const validators = Array(4).fill(reports(used));
  const { send, passTime, sentOf } = clientOf(validators);
  passTime(restMs + 1);
  validators.fill(reports(used + 1e9, 5_000));
  send();
  passTime(5_000);
  t.true(isNear(sentOf("command")[0]?.request, used + 1e9));
});

test("queries are not numbered by the clock either, in any round", (t) => {
  const { handle, passTime, sentOf } = clientOf(Array(4).fill(reports(used, 5_000)));
  handle({ kind: "ask", query: createQuery(Uint8Array.of(1)) });
  passTime(20_000);
  const requests = new Set(sentOf("query").map(({ request }) => request));
  t.true(requests.size > 1);
  for (const request of requests) t.true(request > used && request < used + requests.size * leadMax);
});
