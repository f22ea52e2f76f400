/**
 * The changes of the configuration up to a state that came from other nodes, in `proofs-of-checkpoint`. The next start puts them into the
 * store, together with the point from which the log goes on.
 */
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decode } from "../wire/envelope.ts";
import { ConfigurationResponse } from "../wire/gen/juno.ts";
import type { ConfigurationProof, LogIndex } from "../wire/types.ts";

const fileIn = (folder: string): string => join(folder, "proofs-of-checkpoint");

/** To be called before the state becomes the checkpoint. */
export function writeProofs(folder: string, index: LogIndex, proofs: readonly ConfigurationProof[]): void {
  const message = { node: 0, fromIndex: 0, proofs, configurationIndex: 0, commitIndex: index, version: "", rules: 0 };
  writeFileSync(fileIn(folder), ConfigurationResponse.encode(message).finish(), { flush: true });
}

/** Undefined unless the state at this index came from other nodes. */
export function readProofs(folder: string, index: LogIndex): readonly ConfigurationProof[] | undefined {
  if (!existsSync(fileIn(folder))) return undefined;
  const message = decode(ConfigurationResponse, readFileSync(fileIn(folder)));
  return message?.commitIndex === index ? (message.proofs as readonly ConfigurationProof[]) : undefined;
}

/** To be called when the store has them. */
export function removeProofs(folder: string): void {
  rmSync(fileIn(folder), { force: true });
}
