/** A node as a client of other nodes, from which it gets entries and snapshots. */

import { nextKeySigner } from "../../config/files/next-key.ts";
import { askingIdOf } from "../../consensus/catch-up/node.ts";
import { loadEngine } from "../../pools/engine.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { decodeGenesis } from "../../wire/genesis.ts";
import type { Asker } from "../replica/catch-up-host.ts";
import type { NodeSetup } from "./boot.ts";

export async function askerOf(setup: NodeSetup): Promise<Asker> {
  const genesis = decodeGenesis(setup.genesis);
  if (!genesis.ok) throw new Error(genesis.reason);
  // It signs and checks little, so an engine for batches would only take memory.
  const engine = await loadEngine("openssl");
  return {
    genesis: genesis.value,
    client: askingIdOf(setup.self, configurationOf(genesis.value)),
    sign: (message) => engine.sign(message, setup.secretSeed),
    signWithNextKey: nextKeySigner({ key: setup.keyFile, passphraseCommand: setup.passphraseCommand }),
    verify: engine.verify,
    urls: setup.learnFrom,
    tls: setup.tls,
    timeoutScale: setup.timeoutScale,
  };
}
