/**
 * Sends the page's commands, and remembers each in the browser until its result is known, also across a reload.
 *
 * Rule  a command is stored with its idempotency key before it leaves
 * Rule  while it is stored, an equal command uses that key, and its result says that it is the earlier command's
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { bytesToHex, utf8ToBytes } from "@noble/hashes/utils.js";
import { type Command, GatewayError, type HttpLedger, Refused, type Result } from "../../sdk/index.ts";
import { randomKey } from "../../sdk/send.ts";

export type OpenCommand = {
  readonly key: string;
  readonly command: Command;
  /** In milliseconds since 1970. */
  readonly sentAt: number;
  /** The hash of the token, since each caller has its own keys. */
  readonly caller: string;
};

export type Sent = Result & { readonly isEarlier: boolean };

export type OpenCommands = {
  /** Resolves also if the ledger refuses the command. Calls get a receipt. */
  readonly send: (command: Command) => Promise<Sent>;
  /** Those without a result, for which this page does not wait now. */
  readonly list: () => readonly OpenCommand[];
  readonly forget: (open: OpenCommand) => void;
};

const prefix = "juno-command-";
const patienceMs = 15_000;
/** The lowest `keyHours` that a gateway can have. */
const keyKeptMs = 3_600_000;

export function openCommands(ledger: HttpLedger, token: string | undefined): OpenCommands {
  const caller = bytesToHex(sha256(utf8ToBytes(token ?? "")));
  const awaited = new Set<string>();
  const send = async (command: Command): Promise<Sent> => {
    const earlier = stored().find((open) => identityOf(open.command) === identityOf(command));
    if (earlier !== undefined && (earlier.caller !== caller || Date.now() - earlier.sentAt > keyKeptMs))
      throw new Error(
        "Not sent: the earlier command may have taken effect. Look for it in the log, then press Forget.",
      );
    const open = earlier ?? { key: randomKey(), command, sentAt: Date.now(), caller };
    localStorage.setItem(prefix + open.key, JSON.stringify(open));
    awaited.add(open.key);
    try {
      return await resultOf(ledger, open, earlier !== undefined);
    } finally {
      awaited.delete(open.key);
    }
  };
  return { send, list: () => stored().filter(({ key }) => !awaited.has(key)), forget };
}

async function resultOf(ledger: HttpLedger, open: OpenCommand, isEarlier: boolean): Promise<Sent> {
  const { key, command } = open;
  const options = { key, receipt: typeof command !== "string", signal: AbortSignal.timeout(patienceMs) };
  const result = await ledger.send(command, options).catch((error: unknown) => {
    if (error instanceof Refused) return error.result;
    if (!(error instanceof GatewayError) || error.effect === "done" || isEarlier) throw error;
    // The SDK cannot know that the key is new. If a request might have arrived, it throws `StillPending`.
    forget(open);
    throw new GatewayError(error.status, { ...error.problem, effect: "never" }, error.retryAfter);
  });
  forget(open);
  return { ...result, isEarlier };
}

/** A higher limit of gas does not make it another payment. */
function identityOf(command: Command): string {
  return JSON.stringify(typeof command === "string" ? command : { ...command, gas: undefined });
}

function stored(): OpenCommand[] {
  return Object.entries(localStorage)
    .filter(([name]) => name.startsWith(prefix))
    .map(([, text]): OpenCommand => JSON.parse(text))
    .sort((a, b) => a.sentAt - b.sentAt);
}

function forget({ key }: OpenCommand): void {
  localStorage.removeItem(prefix + key);
}
