/** `juno found`: several organisations start a cluster, and each makes its own keys. */

import { join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { type FounderCard, readFounderCard } from "../../cluster/ops/found/founder-card.ts";
import { type JoinOptions, joinFounders } from "../../cluster/ops/found/join-founders.ts";
import { type FounderOptions, newFounder } from "../../cluster/ops/found/new-founder.ts";
import { portsWarning } from "../../cluster/ops/init/ports-warning.ts";
import { commandLine } from "../../config/juno-command.ts";
import { sha256 } from "../../pools/sha256.ts";
import { configurationOf, thresholdOf } from "../../wire/configuration.ts";
import { clusterIdOf } from "../../wire/genesis.ts";
import { validatorsText } from "../../wire/quorum.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

export async function foundCard(this: Context, flags: FounderOptions): Promise<void> {
  const card = await newFounder(flags);
  if (!card.ok) return fail(this, exitCodes.usage, card.reason);
  this.process.stdout.write(`${card.value}\n`);
  const written = readFounderCard(card.value);
  if (written.ok) this.process.stderr.write(portsWarning([written.value.peers, written.value.clients]));
  const next = commandLine("found", "join", "--dir", flags.dir, card.value);
  this.process.stderr.write(
    `Send this card to the other founders; it contains no secret.\nNext: ${next} THEIR_CARDS...\n`,
  );
}

export async function foundJoin(this: Context, flags: JoinOptions, ...files: string[]): Promise<void> {
  const cards: FounderCard[] = [];
  for (const file of files) {
    const card = readFounderCard(file);
    if (!card.ok) return fail(this, exitCodes.usage, card.reason);
    cards.push(card.value);
  }
  const joined = await joinFounders(flags, cards);
  if (!joined.ok) return fail(this, exitCodes.usage, joined.reason);
  const { genesis, own } = joined.value;
  this.process.stdout.write(`${bytesToHex(clusterIdOf(sha256, genesis))}\n`);
  const lines = [
    `Cluster ${genesis.name} under rules ${genesis.rules}: ${genesis.validators.map(({ name }) => name).join(", ")}.`,
    `${validatorsText(cards.length)}; a change needs ${thresholdOf(configurationOf(genesis))} of the admins.`,
    cards.every(({ authority }) => authority !== undefined) ? "Links use TLS." : "Links are not encrypted.",
    `In contracts and books, @${own} is your organisation: its command line and its gateway both sign for it.`,
    "Compare this cluster id with every founder, over a different channel from the one that carried the cards.",
    `If all are equal: ${commandLine("start", "--config", join(flags.dir, own, "config.toml"))}`,
  ];
  this.process.stderr.write(`${lines.join("\n")}\n`);
}
