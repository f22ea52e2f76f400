/** Warns about principals for which nobody can sign: coins that are sent to one are lost. */
import { bytesToHex } from "@noble/hashes/utils.js";
import { readMembers, type WhichClient } from "../../client/open-client.ts";
import { commandLine } from "../../config/juno-command.ts";
import { parseModule } from "../../hopper/check/reader/parse.ts";
import { sha256 } from "../../pools/sha256.ts";
import type { Context } from "../context.ts";

/** A module without its comments, tests and laws, where names of keys are usual. */
export function publishedPart(source: string): string {
  const trials = parseModule(source).tree.declarations.filter(({ kind }) => kind === "test" || kind === "law");
  const code = trials.reduceRight((text, { span }) => text.slice(0, span.start) + text.slice(span.end), source);
  return code.replaceAll(/--.*/g, "");
}

/** `text` is in Hopper's notation, or JSON. */
export function warnOfDeadKeys(context: Context, which: WhichClient, text: string): void {
  const written = [...text.matchAll(/\bkey\(\s*"([^"\n]*)"\s*\)|"key:(\w{64})"/g)];
  const names = new Set(written.map(([, name, hex = ""]) => name ?? hex));
  names.delete("consortium");
  const members = names.size === 0 ? [] : readMembers(which, context.process.env);
  for (const name of names) {
    const meant = members.find((one) => one.name === name || bytesToHex(one.publicKey) === name.toLowerCase());
    const isHex = /^[\da-f]{64}$/i.test(name);
    if (isHex && meant === undefined) continue;
    const why = isHex ? "a principal is the hash of a public key, not the key" : "names are for tests";
    const instead =
      meant === undefined
        ? `${commandLine("contract", "who")} prints a client's principal`
        : `${meant.name} is key("${bytesToHex(sha256(meant.publicKey))}"), which you can write as @${meant.name} in a call`;
    context.process.stderr.write(`warning: nobody can sign for key(${JSON.stringify(name)}): ${why}; ${instead}\n`);
  }
}
