/** `juno hopper fmt`: formats modules. */
import { writeFileSync } from "node:fs";
import { readSource } from "../../client/find-source.ts";
import { commandLine } from "../../config/juno-command.ts";
import { formatModule } from "../../hopper/tools/format-module.ts";
import { obstaclesToFormatting } from "../../hopper/tools/layout-warnings.ts";
import { showDiagnostics } from "../../hopper/tools/show-diagnostics.ts";
import { type Context, fail, hasColors } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

export type HopperFmtFlags = {
  /** Changes nothing; exits with 1 if a file would change. */
  readonly check: boolean;
};

export function hopperFmt(this: Context, { check }: HopperFmtFlags, ...files: readonly string[]): void {
  for (const file of files) {
    const source = readSource(file);
    if (!source.ok) {
      fail(this, exitCodes.usage, source.reason);
      return;
    }
    const formatted = formatModule(source.value.text);
    if (formatted === undefined) {
      fail(
        this,
        exitCodes.failed,
        `${file} has characters that are not part of the language; to see where: ${commandLine("hopper", "check", file)}`,
      );
      return;
    }
    if (formatted === source.value.text) continue;
    const places = obstaclesToFormatting(source.value.text, formatted);
    if (places.length > 0) {
      const { stderr } = this.process;
      stderr.write(`${showDiagnostics(file, source.value.text, places, { color: hasColors(stderr) })}\n`);
      fail(
        this,
        exitCodes.failed,
        `${file} is left as it is, since the formatted text would mislead; correct this first`,
      );
      continue;
    }
    this.process.stdout.write(`${file}\n`);
    if (check) this.process.exitCode = exitCodes.failed;
    else writeFileSync(file, formatted);
  }
}
