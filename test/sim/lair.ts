/** The simulator's interface for an adversary: keys, network, tape (see adversary.ts). */
import type { Members } from "../../actors/receiver/members.ts";
import { sha256 } from "../../pools/sha256.ts";
import { changersFrom } from "../../wire/commanders.ts";
import { isOfConfiguration, signedByClient } from "../../wire/domain.ts";
import { encodeSigned } from "../../wire/envelope.ts";
import { faultyMax } from "../../wire/quorum.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, NodeId, Signature } from "../../wire/types.ts";
import type { Cast, Lair, Signer } from "./adversary.ts";
import { adminName, clientName, nodeName } from "./cluster.ts";
import { type SimCrypto, seedFor } from "./crypto.ts";
import { openAny } from "./describe-frame.ts";
import { guestKeyName } from "./guests.ts";
import type { Random } from "./random.ts";
import type { Schedule } from "./schedule.ts";
import type { SimNode } from "./sim-node.ts";

type Around = {
  readonly members: Members;
  readonly cast: Cast;
  readonly crypto: SimCrypto;
  readonly choose: Random;
  readonly schedule: Schedule;
  readonly nodes: readonly SimNode[];
  readonly put: (from: SimNode, to: NodeId, frame: Uint8Array) => void;
  readonly putAside: Lair["sendAside"];
  readonly putAsClient: Lair["sendAsClient"];
  readonly crash: (node: SimNode) => void;
  readonly start: (node: SimNode) => void;
  /** The adversary signed a command: it may be applied. */
  readonly noteSigned: (body: Body) => void;
};

export function createLair(around: Around): Lair {
  const { members, cast, crypto, choose, schedule, nodes } = around;

  function seedOf(signer: Signer): Uint8Array {
    if (signer.kind === "guest") return seedFor(guestKeyName(signer.id, signer.keys));
    const { kind, id } = signer;
    const held = kind === "node" ? cast.liars.includes(id) : (cast.clients ?? []).includes(id);
    if (!held) throw new Error(`the adversary does not hold the key of ${kind} ${id}`);
    if (kind === "node") return seedFor(nodeName(id));
    return seedFor(id >= changersFrom ? adminName(id - changersFrom) : clientName(id));
  }

  function signBytes(signer: Signer, kind: Body["$case"], signed: Uint8Array): Uint8Array {
    const seed = seedOf(signer);
    return seal(sha256, kind, signed, (input) => crypto.engine.sign(input, seed));
  }

  return {
    members,
    everyone: [...new Set(nodes.map(({ id }) => id))],
    faulty: faultyMax(members.validators.size),
    cast,
    choose,
    now: schedule.now,
    sign: (signer, body) => {
      around.noteSigned(body);
      const kind = signedByClient(body.$case) ? "client" : "node";
      // A liar votes in the configuration in which its node acts.
      const present = nodes.find((one) => one.id === signer)?.actors?.sender.id;
      const id = isOfConfiguration(body.$case) && present !== undefined ? present : members.cluster;
      return signBytes({ kind, id: signer } as Signer, body.$case, encodeSigned(id, signer, body));
    },
    signBytes,
    signature: (signer, input) => crypto.engine.sign(input, seedOf(signer)) as Signature,
    read: (frame) => {
      const opened = openAny(frame, members.cluster);
      return opened.ok ? opened.value.body : undefined;
    },
    send: (from, to, frame) => {
      const node = nodes.find((one) => one.id === from);
      if (node === undefined || !cast.liars.includes(from)) throw new Error(`the adversary does not run node ${from}`);
      around.put(node, to, frame);
    },
    sendAside: around.putAside,
    sendAsClient: around.putAsClient,
    later: (delayMs, run) => schedule.after(delayMs, run),
    actors: (id, copy = 0) => {
      const node = nodes.find((one) => one.id === id && one.copy === copy);
      return cast.liars.includes(id) ? node?.actors : undefined;
    },
    crash: (id) => {
      for (const node of nodes) if (node.id === id && cast.liars.includes(id)) around.crash(node);
    },
    restart: (id) => {
      for (const node of nodes) {
        if (node.id === id && cast.liars.includes(id) && node.actors === undefined) around.start(node);
      }
    },
  };
}
