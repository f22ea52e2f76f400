/** Reads and writes the file of a command that several keys sign. */

import { writeFileSync } from "node:fs";
import { unreadable } from "../../config/files/because.ts";
import { readTextFile } from "../../config/files/text-file.ts";
import { juno } from "../../config/juno-command.ts";
import { parseExactJson } from "../../hopper/json/exact-json.ts";
import { checkCommand } from "../../sdk/check-options.ts";
import { type Proposal, readSignedFile, signedFileOf } from "../../state-machine/proposal.ts";
import type { Checked } from "../../wire/types.ts";
import type { Context } from "../context.ts";
import { visible } from "../print-data.ts";

/** With the flag "wx" it refuses to overwrite a file. */
export function writeProposal(file: string, proposal: Proposal, flag: "w" | "wx"): Checked<void> {
  try {
    writeFileSync(file, `${JSON.stringify(signedFileOf(proposal), null, 2)}\n`, { flag });
    return { ok: true, value: undefined };
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, "name another file") };
  }
}

/** A reason is one line that names the file. Fields that nobody signs get a warning. */
export function readProposal({ process: { stderr } }: Context, file: string): Checked<Proposal> {
  try {
    const signed: unknown = parseExactJson(readTextFile(file));
    const proposal = readSignedFile(signed);
    for (const warning of proposal.ok ? checkCommand({ signed }).warnings : [])
      stderr.write(`warning: ${file}: ${visible(warning)}\n`);
    if (proposal.ok) return proposal;
    return {
      ok: false,
      reason: `${file} is not a command for several keys (${proposal.reason}); make one with ${juno} contract call --keys`,
    };
  } catch (error) {
    return { ok: false, reason: visible(unreadable(error, file, "correct the path")) };
  }
}
