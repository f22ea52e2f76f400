/**
 * Sends the page's commands, and remembers each in the browser until a view has shown its result, also across a reload.
 *
 * Rule  a command is stored with its idempotency key before it leaves
 * Rule  sending never chooses a key: each press of a button sends the intent that the button has (use-intent.ts)
 * Rule  every view of an intent gets its progress, whichever button has sent it
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Call, GatewayError, type HttpLedger, Refused, type Result } from "../../sdk/index.ts";
import { randomKey } from "../../sdk/send.ts";

/** A line of the demo, a call of a contract, or a batch of lines whose last one is its purpose. */
export type Command = string | Call | string[];

/** A command that the user wants to take effect once. */
export type Intent = {
  readonly key: string;
  readonly command: Command;
  /** In milliseconds since 1970. */
  readonly sentAt: number;
  /** The hash of the token, since each caller has its own keys. */
  readonly caller: string;
};

export type Progress =
  | { readonly kind: "waiting" | "forgotten" }
  | { readonly kind: "failed"; readonly error: unknown }
  | { readonly kind: "result"; readonly result: Result; readonly ms: number; readonly isEarlier: boolean };

/** Returns whether it shows this intent. */
type Watcher = (intent: Intent, progress: Progress) => boolean;

export type OpenCommands = {
  /** Makes a key. */
  readonly create: (command: Command) => Intent;
  /** For an intent's first request. */
  readonly send: (intent: Intent) => void;
  readonly resend: (intent: Intent) => void;
  /** False if the gateway may not know the key, and would take the command for a new one. */
  readonly mayResend: (intent: Intent) => boolean;
  /** The intent of an equal command, among the given ones and those that have no known result. */
  readonly find: (command: Command, given: readonly Intent[]) => Intent | undefined;
  /** Those without a result, for which this page does not wait now. */
  readonly list: () => readonly Intent[];
  readonly forget: (intent: Intent) => void;
  /** Returns the function that ends the watching. */
  readonly watch: (watcher: Watcher) => () => void;
};

const prefix = "juno-command-";
const patienceMs = 15_000;
/** The lowest `keyHours` that a gateway can have. */
const keyKeptMs = 3_600_000;

export function isCall(command: Command): command is Call {
  return typeof command !== "string" && !Array.isArray(command);
}

export function openCommands(ledger: HttpLedger, token: string | undefined): OpenCommands {
  const caller = bytesToHex(sha256(utf8ToBytes(token ?? "")));
  const awaited = new Set<string>();
  const watchers = new Set<Watcher>();
  const mayResend = (intent: Intent): boolean => intent.caller === caller && Date.now() - intent.sentAt <= keyKeptMs;
  const report = (intent: Intent, progress: Progress): boolean =>
    [...watchers].filter((watcher) => watcher(intent, progress)).length > 0;
  const send = async (intent: Intent, isEarlier: boolean): Promise<void> => {
    if (awaited.has(intent.key)) return;
    awaited.add(intent.key);
    const progress = await attempt(intent, isEarlier).catch((error: unknown): Progress => ({ kind: "failed", error }));
    awaited.delete(intent.key);
    const isShown = report(intent, progress);
    if (isUnsent(progress) || (progress.kind === "result" && isShown)) remove(intent);
  };
  const attempt = async (intent: Intent, isEarlier: boolean): Promise<Progress> => {
    localStorage.setItem(prefix + intent.key, JSON.stringify(intent));
    if (!mayResend(intent))
      throw new Error(
        "Not sent: the earlier command may have taken effect. Look for it in the log, then press Forget.",
      );
    report(intent, { kind: "waiting" });
    const startedAt = performance.now();
    const result = await resultOf(ledger, intent, isEarlier);
    return { kind: "result", result, ms: performance.now() - startedAt, isEarlier };
  };
  return {
    create: (command) => ({ key: randomKey(), command, sentAt: Date.now(), caller }),
    send: (intent) => void send(intent, false),
    resend: (intent) => void send(intent, true),
    mayResend,
    find: (command, given) =>
      [...given, ...stored()].find((intent) => purposeOf(intent.command) === purposeOf(command)),
    list: () => stored().filter(({ key }) => !awaited.has(key)),
    forget: (intent) => {
      remove(intent);
      report(intent, { kind: "forgotten" });
    },
    watch: (watcher) => {
      watchers.add(watcher);
      return () => watchers.delete(watcher);
    },
  };
}

/** Reports each intent that another tab sends, even if that tab has removed it again. Returns the function that ends this. */
export function watchOtherTabs(onIntent: (intent: Intent) => void): () => void {
  const onStorage = ({ key, newValue }: StorageEvent): void => {
    if (key?.startsWith(prefix) && newValue !== null) onIntent(JSON.parse(newValue));
  };
  addEventListener("storage", onStorage);
  return () => removeEventListener("storage", onStorage);
}

/** The gateway has refused the only request with this key, so the command cannot take effect. */
class Unsent extends Error {}

export function isUnsent(progress: Progress): boolean {
  return progress.kind === "failed" && progress.error instanceof Unsent;
}

/** Resolves also if the ledger refuses the command. Calls get a receipt. */
async function resultOf(ledger: HttpLedger, { key, command }: Intent, isEarlier: boolean): Promise<Result> {
  const options = { key, signal: AbortSignal.timeout(patienceMs) };
  try {
    if (!Array.isArray(command)) return await ledger.send(command, { ...options, receipt: isCall(command) });
    const last = (await ledger.batch(command, options)).at(-1);
    if (last === undefined) throw new Error("assert: a batch has a result");
    return last;
  } catch (error) {
    if (error instanceof Refused) return error.result;
    // The SDK cannot know that the key is new. If a request might have arrived, it throws `StillPending`.
    if (error instanceof GatewayError && error.effect !== "done" && !isEarlier)
      throw new Unsent(`Not sent: ${error.message}`);
    throw error;
  }
}

/** Neither a higher limit of gas nor other preparations make it another payment. */
function purposeOf(command: Command): string {
  if (Array.isArray(command)) return JSON.stringify(command.slice(-1));
  return JSON.stringify(typeof command === "string" ? command : { ...command, gas: undefined });
}

function stored(): Intent[] {
  return Object.entries(localStorage)
    .filter(([name]) => name.startsWith(prefix))
    .map(([, text]): Intent => JSON.parse(text))
    .sort((a, b) => a.sentAt - b.sentAt);
}

function remove({ key }: Intent): void {
  localStorage.removeItem(prefix + key);
}
