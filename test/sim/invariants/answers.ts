/** Invariants of the answers to clients. */
import { isDeepStrictEqual } from "node:util";
import { payloadAt } from "../../../wire/entries.ts";
import { orderly } from "../options.ts";
import { broken, type Invariant, keyOf, lifeKey } from "../world.ts";

/** I48: a command with f+1 equal answers is committed at that index, forever, on every node that has reached it. */
export function answeredIsForever(): Invariant {
  const name = "AnsweredIsForever";
  return {
    name,
    atEnd: ({ nodes, operations }) => {
      for (const node of nodes) {
        const log = new Map<number, string>();
        for (const { first, entries } of node.disk.segments()) {
          for (let row = 0; row < entries.count; row++) {
            log.set(first + row, keyOf(payloadAt(entries, row)));
          }
        }
        const committed = node.disk.commitIndex();
        for (const { payload, index, answeredAt } of operations) {
          if (answeredAt === undefined || index === undefined || index > committed || index <= node.disk.baseIndex())
            continue;
          if (log.get(index) !== payload) broken(name, `node ${node.id} has lost ${payload}, answered at ${index}`);
        }
      }
    },
  };
}

/**
 * I45: all honest nodes give a client the same answer to one request, however often; to a second command under its id, that it came second.
 */
export function repliesAgree(): Invariant {
  const name = "RepliesAgree";
  const answers = new Map<string, string>();
  return {
    name,
    onSign: (_, node, body) => {
      if (body.$case !== "commandResponse") return;
      const { client, results } = body.value;
      for (const { request, index, outcome } of results) {
        if (index === 0) continue;
        const asked = `${client}/${request}`;
        const answer = `${index} ${keyOf(outcome)}`;
        const known = answers.get(asked);
        if (known === undefined) answers.set(asked, answer);
        else if (known !== answer) broken(name, `node ${node.id} answers request ${asked} unlike before, or others`);
      }
    },
  };
}

/** I45: an honest node sent every index and outcome that a client believes. */
export function replyBacked(): Invariant {
  const name = "ReplyBacked";
  const sent = new Map<string, string>();
  const claim = (index: number, outcome: Uint8Array): string => `${index} ${keyOf(outcome)}`;
  return {
    name,
    onSign: (_, __, body) => {
      if (body.$case !== "commandResponse") return;
      const { client, results } = body.value;
      // All honest nodes send the same: RepliesAgree.
      for (const { request, index, outcome } of results) {
        if (index > 0) sent.set(`${client}/${request}`, claim(index, outcome));
      }
    },
    atEnd: ({ operations }) => {
      for (const { client, request, payload, index, outcome } of operations) {
        if (index === undefined || outcome === undefined) continue;
        if (sent.get(`${client}/${request}`) === claim(index, outcome)) continue;
        broken(name, `client ${client} believes an outcome of ${payload} at ${index} that no honest node sent`);
      }
    },
  };
}

/** A client that says that a command took no effect is right. */
export function neverIsTrue(): Invariant {
  const name = "NeverIsTrue";
  const applied = new Set<string>();
  return {
    name,
    onApply: (_, __, payload) => void applied.add(keyOf(payload)),
    atEnd: ({ operations }) => {
      for (const { payload, refusal } of operations) {
        if (refusal === "void" && applied.has(payload))
          broken(name, `${payload} took effect, but its client says never`);
      }
    },
  };
}

/**
 * I46 by witness: a request that was sent after another was answered takes effect behind it. Since each answer names its place in
 * the one log, this is linearizability of all commands, questions too.
 */
export function realTimeOrder(): Invariant {
  const name = "RealTimeOrder";
  return {
    name,
    atEnd: ({ operations }) => {
      const answers = operations.flatMap(({ answeredAt, index, payload }) =>
        answeredAt === undefined || index === undefined ? [] : [{ answeredAt, index, payload }],
      );
      answers.sort((a, b) => a.answeredAt - b.answeredAt);
      const sent = operations.flatMap(({ sentAt, index, payload }) =>
        index === undefined ? [] : [{ sentAt, index, payload }],
      );
      sent.sort((a, b) => a.sentAt - b.sentAt);
      let highest = { index: 0, payload: "" };
      let next = 0;
      for (const { sentAt, index, payload } of sent) {
        for (let one = answers[next]; one !== undefined && one.answeredAt < sentAt; one = answers[++next]) {
          if (one.index > highest.index) highest = one;
        }
        if (index <= highest.index) {
          broken(
            name,
            `${payload} took effect at ${index}, though ${highest.payload} was answered at ${highest.index} before`,
          );
        }
      }
    },
  };
}

/** With honest leaders, the commands of one client object take effect in the order in which they were given. */
export function clientOrder(): Invariant {
  const name = "ClientOrder";
  const indexes = new Map<string, number>();
  return {
    name,
    onApplied: (_, __, { payload, index }) => void indexes.set(keyOf(payload), index),
    atEnd: ({ operations, options, liars }) => {
      if (liars.size > 0 || !isDeepStrictEqual(options, { ...options, ...orderly })) return;
      const last = new Map<number, number>();
      for (const { client, payload } of operations) {
        const [index = 0, before = 0] = [indexes.get(payload), last.get(client)];
        if (index <= before) broken(name, `client ${client} gave the command at ${index} after the one at ${before}`);
        last.set(client, index);
      }
    },
  };
}

/**
 * I39, I40, I42: nodes with equal applied index have equal states, including the clients' request windows; no request takes effect twice;
 * every applied command has its client's signature.
 */
export function stateMachineSafety(): Invariant {
  const name = "StateMachineSafety, ExactlyOnce, NoForgery";
  const hashes = new Map<number, string>();
  const checkpoints = new Map<number, string>();
  const applied = new Map<number, Set<string>>();
  return {
    name,
    onApply: (world, node, payload) => {
      // One character for each byte: changes of the configuration are no texts, and different ones must stay different.
      const text = keyOf(payload);
      if (!world.signedPayloads.has(text)) broken(name, `node ${node.id} applies ${text}, which nobody signed`);
      const life = lifeKey(node);
      const done = applied.get(life) ?? new Set<string>();
      applied.set(life, done);
      if (done.has(text)) broken(name, `node ${node.id} applies ${text} twice`);
      done.add(text);
    },
    onStep: (_, node, actor, mail) => {
      if (actor !== "applier" || mail.kind !== "apply" || node.actors === undefined) return;
      const { appliedIndex, io, checkpoints: taken } = node.actors.applier;
      const hash = keyOf(io.machine.stateHash());
      const known = hashes.get(appliedIndex);
      if (known !== undefined && known !== hash) broken(name, `states differ after index ${appliedIndex}`);
      hashes.set(appliedIndex, hash);
      for (const { index, hash: own } of taken.own) {
        if ((checkpoints.get(index) ?? own) !== own) broken(name, `checkpoints differ at index ${index}`);
        checkpoints.set(index, own);
      }
    },
  };
}
