/**
 * Takes a stopped validator's place, with its key and address. It never votes. It tells every peer that their link works and that it is
 * a hub, but gives its TOs to one peer only, so that terms begin where they cannot be won.
 */
import { readValidatorKeys } from "../../bench/faults/validator-keys.ts";
import { tcpTarget } from "../../bench/testbed/links/slow-link.ts";
import type { ClusterLayout } from "../../config/files/cluster-layout.ts";
import { readNodeConfig } from "../../config/node-config.ts";
import { type Dialer, dial } from "../../transport/dialer.ts";
import { listen } from "../../transport/listener.ts";
import { open } from "../../wire/envelope.ts";
import { greetingOf } from "../../wire/greeting.ts";
import { splitHints } from "../../wire/hints.ts";
import { frameBytesMax } from "../../wire/limits.ts";
import type { Body, NodeId } from "../../wire/types.ts";
import { accepted } from "../cluster/reason-of.ts";

export type TwoFaced = {
  /** The number of frames that it has sent, by kind. */
  readonly sent: Partial<Record<Body["$case"], number>>;
  readonly close: () => Promise<unknown>;
};

const limits = {
  handshakeMs: 60_000,
  frameMs: 60_000,
  frameBytesMax,
  queueBytesMax: frameBytesMax,
  queueFramesMax: 1000,
};

/** Only `favourite` gets its TOs for new terms. */
export async function startTwoFaced(layout: ClusterLayout, node: NodeId, favourite: number): Promise<TwoFaced> {
  const config = accepted(readNodeConfig(layout.nodes[node]?.config ?? "", {}, {}));
  const keys = await readValidatorKeys(layout, node);
  const dialers = new Map<number, Dialer>();
  const sent: TwoFaced["sent"] = {};
  const send = (to: number, body: Body): void => {
    sent[body.$case] = (sent[body.$case] ?? 0) + 1;
    dialers.get(to)?.send(keys.sign(node, body));
  };
  const onFrame = (_: unknown, frame: Uint8Array): void => {
    const opened = open(splitHints(frame).envelope, keys.clusterId, keys.configurationId);
    if (!opened.ok) return;
    const { $case, value } = opened.value.body;
    if ($case === "timeout") send(favourite, { $case, value: { term: value.term, node } });
    if ($case !== "ping") return;
    const claims = { seeking: false, hears: true, hub: true, proof: undefined };
    send(value.node, { $case, value: { term: value.term, node, to: value.node, ...claims } });
  };
  const address = { scheme: "tcp", ...tcpTarget(config.listen.peers) } as const;
  const listener = await listen({ address, protocol: "pull", limits: { ...limits, connectionsMax: 100 }, onFrame });
  for (const { id, url } of config.peers) {
    const greeting = keys.sign(node, greetingOf(node, id as NodeId));
    const backoffMs = { min: 50, max: 1000 };
    dialers.set(
      id,
      dial({ address: { scheme: "tcp", ...tcpTarget(url) }, protocol: "push", limits, backoffMs, greeting }),
    );
  }
  return { sent, close: () => Promise.all([listener.close(), ...dialers.values().map((dialer) => dialer.close(0))]) };
}
