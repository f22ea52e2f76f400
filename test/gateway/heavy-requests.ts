/** Requests that give a gateway much work, and the modules that they call. */
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { Bank } from "./bank.ts";

export const endless = "for a in range(10000), s = 0 { for b in range(1000), r = s { r + 1 } }";
/** Its type doubles with each line, so it exhausts the checker's budget. */
export const doubling: string = `{\nlet a = 1\n${"let a = (a, a)\n".repeat(40)}if a == a then 1 else 2\n}`;

const sources = {
  lib: "pub fn twice (n : Nat) -> Nat = 2 * n",
  till: "use lib (twice)\ncommand double (n : Nat) = twice(n)",
  heavy: `command spin () = ${endless}\ncommand echo (xs : List(Nat)) = range(14000)
table cells : Nat => List(Nat)
command fill (n : Nat) = for i in range(4000) { put cells[i] = append(range(18), n) }`,
};

export const publications: readonly Uint8Array[] = Object.entries(sources).map(([path, text]) =>
  encodeContractCommand({ kind: "publish", path, source: `module ${path}\n${text}\n` }),
);

export type HeavyRequest = {
  readonly name: string;
  readonly path: string;
  readonly body: string;
  readonly status: number;
};

/** The ledger at `url` must have the bank and `publications`. This sends one command, whose result a request polls. */
export async function heavyRequests(
  url: string,
  { pay, principal }: Pick<Bank, "pay" | "principal">,
): Promise<HeavyRequest[]> {
  const keyOf = (owner: string) => `key("${owner.slice("key:".length)}")`;
  const usd = `Unit(${keyOf(principal(0))}, "USD")`;
  const main = `main(${keyOf(principal(1))})`;
  const written = (n: string) => ({ module: "std/money", command: `transfer(${usd}, ${main}, ${main}, ${n})` });
  const commands = Array.from({ length: 1000 }, (_, i) => ({
    call: i % 2 === 0 ? pay(principal(1), `many ${i}`) : written(`${i}`),
  }));
  const members = Object.fromEntries(Array.from({ length: 70_000 }, (_, i) => [`m${i}`, 0]));
  const heavy = (command: string, args: object) => ({ call: { module: "heavy", command, args, gas: 5e6 } });
  const echoes = { commands: Array(100).fill(heavy("echo", { xs: [] })) };
  const answer = await fetch(`${url}/v1/commands`, { method: "POST", body: JSON.stringify(echoes.commands[0]) });
  const echo = JSON.parse(await answer.text());
  const cases = [
    ["rows", "/v1/commands?wait=60", heavy("fill", { n: 0 }), 200],
    ["check", "/v1/query", { module: "std/money", expression: doubling }, 400],
    ["long calls", "/v1/batch?wait=60", { commands: Array(16).fill(heavy("spin", {})) }, 200],
    ["large results", "/v1/batch?wait=60", echoes, 200],
    ["large results", "/v1/commands", "ObserveAccounts", 409],
    ["poll", "/api/juno/v1/poll", { payload: { cmdids: Array(20_000).fill(`1-${echo.request}`) } }, 200],
    ["list", "/v1/commands", heavy("echo", { xs: Array(100_000).fill(1) }), 400],
    ["longer list", "/v1/commands", heavy("echo", { xs: Array(500_000).fill(1) }), 400],
    ["batch", "/v1/batch?wait=60", { commands }, 200],
    ["batch", "/v1/batch?wait=60", { commands }, 200],
    ["argument", "/v1/commands", { call: written(endless) }, 400],
    ["query", "/v1/query", { module: "std/money", expression: endless }, 200],
    ["members", "/v1/commands", { call: { ...pay("", ""), args: members } }, 400],
    ["objects", "/v1/commands", { call: { ...pay("", ""), args: { n: Array(330_000).fill({}) } } }, 400],
    ["numbers", "/v1/commands", { call: { ...pay("", ""), args: { n: Array(100_000).fill(1) } } }, 400],
    ["items", "/v1/batch", { commands: Array(29_000).fill(0) }, 400],
    ["mistakes", "/v1/commands", { call: { ...pay("", ""), expect: Array(29_000).fill({}) } }, 400],
    [
      "depth",
      "/v1/commands",
      `{"call":{"module":"till","command":"double","args":{"n":${"[".repeat(4e5)}${"]".repeat(4e5)}}}}`,
      400,
    ],
  ] as const;
  return cases.map(([name, path, body, status]) => ({
    name,
    path,
    status,
    body: typeof body === "string" ? body : JSON.stringify(body),
  }));
}

/** Returns the first piece of the answer's text. In each round, requests of one name share an idempotency key. */
export async function sendHeavy(
  url: string,
  { name, path, body }: HeavyRequest,
  round: number,
): Promise<{ readonly status: number; readonly text: string }> {
  const headers = { "Idempotency-Key": `turns of ${name} ${round}` };
  const answer = await fetch(url + path, { method: "POST", headers, body });
  // In pieces: this thread is the gateway's too.
  let text = "";
  for await (const piece of answer.body ?? []) text ||= Buffer.from(piece).toString();
  return { status: answer.status, text };
}
