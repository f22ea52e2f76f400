/** The prompt of `juno repl`, at a terminal or line by line on a pipe. */

import { createInterface, type Interface } from "node:readline";
import { styleText } from "node:util";
import type { JunoClient } from "../../client/client.ts";
import { runFlood } from "../../client/flood.ts";
import { ReadOnly, RequestTaken, StillPending } from "../../client/job.ts";
import { showReceipt } from "../../client/shown-outcome.ts";
import { parse } from "../../state-machine/demo/parse.ts";
import { plural } from "../../wire/plural.ts";
import { plainReason } from "../plain-reason.ts";
import { visible } from "../print-data.ts";
import { createProgress } from "../progress.ts";
import { noticeWhileWaiting, waitingFor } from "../waiting-notice.ts";
import { pipedLines } from "./decoded-input.ts";
import { floodLines, floodTitle, parseFlood } from "./flood.ts";
import { historyLinesMax, readHistory, writeHistory } from "./history-file.ts";
import { applicationHelp, complete, hopperAdvice, looksLikeHopper, replHelp } from "./repl-words.ts";

export type ReplOptions = {
  readonly client: JunoClient;
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WriteStream;
  /** For progress and notices. */
  readonly talk: NodeJS.WriteStream;
  /** Whether a person types; otherwise each line is printed before its result. */
  readonly terminal: boolean;
  /** The file that keeps typed lines; without it they are not kept. */
  readonly historyFile?: string;
};

const promptText = "hopper>> ";
const resultText = "result>> ";

type Session = {
  readonly options: ReplOptions;
  readonly accounts: Set<string>;
  readonly paint: (colour: "red" | "green", text: string) => string;
  running: AbortController | undefined;
  /** A line was refused, here or by the ledger, or cancelled. */
  failed: boolean;
};

/** Runs until the input ends, `exit`, or Ctrl-C on an empty line. Returns whether every line succeeded. */
export async function runRepl(options: ReplOptions): Promise<boolean> {
  const session: Session = {
    options,
    accounts: new Set(),
    paint: (colour, text) => (options.terminal ? styleText(colour, text, { stream: options.output }) : text),
    running: undefined,
    failed: false,
  };
  const prompt = openPrompt(session);
  const interrupt = () => {
    if (session.running !== undefined) session.running.abort(new Error("cancelled"));
    else if (options.terminal && prompt.line !== "") dropLine(prompt, options.output);
    else prompt.close();
  };
  // At a terminal readline reports Ctrl-C; on a pipe it is a signal.
  prompt.on("SIGINT", interrupt);
  if (!options.terminal) process.on("SIGINT", interrupt);
  try {
    await readLines(session, prompt);
  } finally {
    process.removeListener("SIGINT", interrupt);
    prompt.close();
  }
  return !session.failed;
}

/** Like a shell, leaves the half-typed line on the screen and begins a new one. */
function dropLine(prompt: Interface, output: NodeJS.WritableStream): void {
  output.write("^C\n");
  prompt.write(null, { ctrl: true, name: "e" });
  prompt.write(null, { ctrl: true, name: "u" });
  prompt.prompt();
}

function openPrompt({ options, accounts, paint }: Session): Interface {
  const { input, output, terminal, historyFile } = options;
  if (!terminal) return pipedLines(input);
  const prompt = createInterface({
    input,
    output,
    terminal,
    prompt: paint("red", promptText),
    historySize: historyLinesMax,
    history: historyFile === undefined ? [] : readHistory(historyFile),
    removeHistoryDuplicates: true,
    completer: (line: string) => (options.client.hasApplication ? [[], line] : complete(line, accounts)),
  });
  if (historyFile !== undefined) prompt.on("history", (lines: string[]) => writeHistory(historyFile, lines));
  return prompt;
}

async function readLines(session: Session, prompt: Interface): Promise<void> {
  const { terminal, output } = session.options;
  if (terminal) prompt.prompt();
  for await (const line of prompt) {
    const command = line.trim();
    if (!terminal && command !== "") output.write(`${promptText}${line}\n`);
    if (command === "exit" || command === "quit") break;
    if (command !== "") await runLine(session, line);
    if (terminal) prompt.prompt();
  }
}

async function runLine(session: Session, line: string): Promise<void> {
  const { output, client } = session.options;
  const command = line.trim();
  if (command === "help" || command === "?") output.write(`${client.hasApplication ? applicationHelp : replHelp}\n`);
  else if (command === "status") output.write(`${statusLines(client)}\n`);
  else {
    const flood = client.hasApplication ? undefined : parseFlood(line);
    if (flood === undefined) await runCommand(session, line);
    else if (flood.ok) await flooding(session, flood);
    else {
      session.failed = true;
      output.write(`${flood.reason}\n`);
    }
  }
}

function statusLines(client: JunoClient): string {
  const status = client.status();
  const { validators, preferred, repeated, rejected } = status;
  return [
    waitingFor(status).replace("waiting for answers, ", ""),
    ...validators.map(
      ({ id, connected, disagreed }) =>
        `validator ${id}: ${connected ? "connected" : "not connected"}${id === preferred ? ", gets commands first" : ""}` +
        (disagreed > 0 ? `, ${plural(disagreed, "answer differs", "answers differ")} from the agreed ones` : ""),
    ),
    `commands sent again: ${repeated}`,
    ...Object.entries(rejected).map(([reason, count]) => `refused answers: ${count}, ${reason}`),
  ].join("\n");
}

async function runCommand(session: Session, line: string): Promise<void> {
  const { output, client } = session.options;
  const parsed = client.hasApplication ? undefined : parse(line);
  if (parsed?.ok === false) {
    session.failed = true;
    const caret = `${" ".repeat(promptText.length + parsed.position)}^\n`;
    output.write(`${caret}${parsed.text}\n${parsed.hint === "" ? "" : `${parsed.hint}\n`}`);
    if (looksLikeHopper(line)) output.write(`${hopperAdvice}\n`);
    return;
  }
  await cancellable(session, async (signal) => {
    const outcome = showReceipt(await client.send(line.trim(), { signal }));
    const text = client.hasApplication ? outcome.text.split("\n").map(visible).join("\n") : outcome.text;
    for (const { key } of outcome.diff) session.accounts.add(key);
    output.write(`${session.paint("green", resultText)}${text}\n`);
    if (outcome.ok) return;
    session.failed = true;
    const reason = plainReason(outcome.text);
    if (reason !== undefined) output.write(`${reason}\n`);
  });
}

async function flooding(session: Session, flood: { readonly batched: boolean; readonly count: number }): Promise<void> {
  const { output, talk, client } = session.options;
  output.write(`${floodTitle(flood)}\n`);
  const progress = createProgress(talk, "commands");
  const work = async (signal: AbortSignal): Promise<void> => {
    try {
      const report = await runFlood(client, flood, signal, progress.update);
      progress.finish();
      output.write(`${floodLines(report).join("\n")}\n`);
      if (report.failed > 0) session.failed = true;
    } finally {
      progress.finish();
    }
  };
  await cancellable(session, work, progress.say);
}

async function cancellable(
  session: Session,
  work: (signal: AbortSignal) => Promise<void>,
  say: (line: string) => void = (line) => session.options.talk.write(`${line}\n`),
): Promise<void> {
  const { client, output } = session.options;
  const running = new AbortController();
  session.running = running;
  const quiet = noticeWhileWaiting(client, say);
  try {
    await work(running.signal);
  } catch (error) {
    session.failed = true;
    if (error instanceof RequestTaken || error instanceof ReadOnly || error instanceof RangeError)
      output.write(`Refused: ${visible(error.message)}\n`);
    else if (error instanceof StillPending) output.write(`Cancelled: ${error.message}\n`);
    else throw error;
  } finally {
    quiet();
    session.running = undefined;
  }
}
