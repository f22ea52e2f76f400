/** Floods a validator's peers with signed, useless messages, on further connections in its name. */
import { readNodeConfig } from "../../config/node-config.ts";
import { type Dialer, dial } from "../../transport/dialer.ts";
import { greetingOf } from "../../wire/greeting.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import type { Body, Digest, LogIndex, NodeId, Term } from "../../wire/types.ts";
import { at } from "../data/at.ts";
import { mustHave } from "../data/must-have.ts";
import { tcpTarget } from "../testbed/links/slow-link.ts";
import { noiseBatchCount, noiseEveryMs } from "./client-faults.ts";
import { backlogBytesMax } from "./raw-client.ts";
import type { ValidatorKeys } from "./validator-keys.ts";

/** The messages are signed once and sent in a cycle, which is longer than the time for which a node recognises a repeat. */
const cycleCount = 10 * noiseBatchCount;
/** No benchmark reaches this log index. */
const farIndex = 1_000_000_000;

/** Sends until `cleaning` is disposed. The result counts the messages that the system has taken, for all peers together. */
export function startValidatorNoise(
  configFile: string,
  term: number,
  keys: ValidatorKeys,
  cleaning: AsyncDisposableStack,
): () => number {
  const config = mustHave(readNodeConfig(configFile, {}, {}));
  const node = config.node.id as NodeId;
  const frames = Array.from({ length: cycleCount }, (_, number) => keys.sign(node, uselessMessage(node, term, number)));
  const dialers: Dialer[] = [];
  for (const peer of config.peers) {
    const dialer = dial({
      address: { scheme: "tcp", ...tcpTarget(peer.url) },
      protocol: "push",
      limits: {
        handshakeMs: 5000,
        frameMs: 30_000,
        frameBytesMax,
        queueBytesMax: frameBytesMax,
        queueFramesMax: 65_536,
      },
      backoffMs: { min: 50, max: 1000 },
      greeting: keys.sign(node, greetingOf(node, peer.id as NodeId)),
    });
    dialers.push(dialer);
    cleaning.defer(() => dialer.close(0));
    let sent = 0;
    const send = (): void => {
      if (dialer.stats().queuedBytes >= backlogBytesMax) return;
      for (let i = 0; i < noiseBatchCount; i++) dialer.send(at(frames, sent++));
    };
    cleaning.use(setInterval(send, noiseEveryMs));
  }
  return () => dialers.reduce((sum, dialer) => sum + dialer.stats().sent, 0);
}

/** In turn: a request for a later term, a vote for an entry that does not exist, and a request for old entries. */
function uselessMessage(node: NodeId, term: number, number: number): Body {
  const hash = new Uint8Array(32) as Digest;
  const bodies: Body[] = [
    { $case: "timeout", value: { node, term: (term + 1 + number) as Term } },
    { $case: "commitVote", value: { node, term: term as Term, index: (farIndex + number) as LogIndex, hash } },
    { $case: "syncRequest", value: { node, fromIndex: number as LogIndex, want: undefined } },
  ];
  return at(bodies, number);
}
