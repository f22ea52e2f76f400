/** Runs the `juno` command inside the test's process: the same code as `runJuno` of juno-process.ts, without a second for each start. */
import { runJuno } from "../../cli/application.ts";
import type { Context } from "../../cli/context.ts";
import type { Ended } from "./juno-process.ts";

/** Its environment is ours without JUNO variables and colours. It reads no input. */
export function runJunoHere(args: readonly string[]): Promise<Ended> {
  return runHere((context) => runJuno(context, args));
}

/** The same for a function that returns an exit code. */
export async function runHere(verb: (context: Context) => Promise<number>): Promise<Ended> {
  const env = Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !/^(JUNO_|NO_COLOR|FORCE_COLOR)/.test(name)),
  );
  const stdout = keep(process.stdout);
  const stderr = keep(process.stderr);
  const streams = { stdin: process.stdin, stdout: stdout.stream, stderr: stderr.stream };
  const code = await verb({ process: { ...streams, env } });
  return { code, stdout: stdout.text(), stderr: stderr.text() };
}

/** A stream like the process's own, but no terminal; what is written to it is kept. */
function keep(own: NodeJS.WriteStream): { readonly stream: NodeJS.WriteStream; readonly text: () => string } {
  let text = "";
  const stream: NodeJS.WriteStream = Object.create(own, {
    isTTY: { value: false },
    write: {
      value: (chunk: string | Uint8Array): boolean => {
        text += typeof chunk === "string" ? chunk : Buffer.from(chunk).toString();
        return true;
      },
    },
  });
  return { stream, text: () => text };
}
