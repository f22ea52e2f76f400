/** Runs the sender, with the signing key and a link to each peer. */

import type { Mailbox } from "../../../actors/mailbox.ts";
import { runShell } from "../../../actors/runtime/shell.ts";
import { type Io, receive, type State, start } from "../../../actors/sender.ts";
import { loadEngine } from "../../../pools/engine.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { encodeSigned } from "../../../wire/envelope.ts";
import { greetingOf } from "../../../wire/greeting.ts";
import { seal } from "../../../wire/signature-input.ts";
import { healthReporter } from "../../status/node-parts.ts";
import type { Boot, SenderControl } from "../boot.ts";
import { sharedPart } from "../shared-parts.ts";
import { closeLinks, createPeerLinks, followConfiguration, transmit, validatorLinks } from "./peer-links.ts";

export async function host({ setup, ports, observer, notes, shared }: Boot): Promise<SenderControl> {
  const engine = await sharedPart(shared.engines, setup.engine, loadEngine);
  const { cluster, self } = setup;
  const sign = (message: Uint8Array): Uint8Array => engine.sign(message, setup.secretSeed);
  const links = createPeerLinks({
    setup,
    greetingFor: (node) => {
      const body = greetingOf(self, node, setup.engine === "simd", setup.throughLeaderFrom ?? 0);
      return seal(sha256, body.$case, encodeSigned(cluster, self, body), sign);
    },
    warn: healthReporter("peers", (note) => notes.postMessage(note)),
    advise: healthReporter("addresses", (note) => notes.postMessage(note)),
    onRefused: (node) => shell.send({ to: "consensus", mail: { kind: "refused", node } }),
  });
  const io: Io = {
    sign,
    transmit: (to, frame, bulk) => transmit(links, to, frame, bulk),
    now: () => performance.now(),
  };
  let state: State | undefined;
  const behaviour = {
    receive: (mail: Mailbox["sender"]) => {
      if (state === undefined) throw new Error(`mail before the beginning: ${mail.kind}`);
      if (mail.kind === "configured") followConfiguration(links, mail.configuration);
      return receive(state, mail);
    },
  };
  const shell = runShell<"sender">({ ports, behaviour, mailboxMax: setup.mailboxMax, observer });
  return {
    begin: async (inForce) => {
      followConfiguration(links, inForce.configuration);
      const electionTimeoutMs = setup.electionTimeoutMs[0] * (setup.timeoutScale ?? 1);
      state = start({ cluster, self, inForce, hash: sha256, electionTimeoutMs }, io);
    },
    links: async () => validatorLinks(links),
    status: async () => ({ edges: shell.status(), counters: state?.counters ?? {}, facts: {} }),
    stop: async () => {
      // A leader's last TO may still be in the mailbox.
      shell.drain();
      shell.close();
      await closeLinks(links);
    },
  };
}
