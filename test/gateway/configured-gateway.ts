/** A gateway in the test's process that follows its config.toml, as that of `juno gateway` does. */

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { addMissingToken } from "../../gateway/callers/edit-callers.ts";
import type { Access } from "../../gateway/http/access-log.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { runJunoHere } from "../cli/juno-here.ts";
import { accepted } from "../cluster/reason-of.ts";

export type Asked = { readonly token?: string | undefined; readonly body?: unknown; readonly key?: string };

/** `more` continues the section [gateway]. */
export function writeConfig(folder: string, client: string, more = "", scheme = "http"): string {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, "config.toml");
  writeFileSync(file, `[gateway]\nlisten = "${scheme}://127.0.0.1:0"\nclient = ${JSON.stringify(client)}\n${more}\n`);
  return file;
}

export async function tokenFor(file: string, name: string, ...flags: string[]): Promise<string> {
  const { code, stdout, stderr } = await runJunoHere(["gateway", "token", name, "--config", file, ...flags]);
  if (code !== 0) throw new Error(stderr);
  return stdout.trim();
}

/** The answer's JSON with its status; with a body, by POST. */
export async function askAt(
  url: string,
  { token, body, key }: Asked = {},
  more: Record<string, string> = {},
): Promise<ReturnType<typeof JSON.parse>> {
  const headers = {
    ...(token && { Authorization: `Bearer ${token}` }),
    ...(key && { "Idempotency-Key": key }),
    ...more,
  };
  const sent =
    body === undefined ? {} : { method: "POST", body: typeof body === "string" ? body : JSON.stringify(body) };
  const answer = await fetch(url, { headers, ...sent });
  const text = await answer.text();
  return { ...(text.startsWith("{") ? JSON.parse(text) : { text }), status: answer.status, headers: answer.headers };
}

export type Configured = {
  readonly url: string;
  readonly stop: () => Promise<void>;
  readonly notes: string[];
  readonly accesses: Access[];
};

export async function startConfigured(file: string): Promise<Configured> {
  const read = () => readGatewayConfig(file, {}, {});
  addMissingToken(file, accepted(read()));
  const [notes, accesses]: [string[], Access[]] = [[], []];
  const started = await startGateway(accepted(read()), {
    env: {},
    onNote: (_, text) => notes.push(text),
    onAccess: (access) => accesses.push(access),
    source: { file, read },
  });
  return { ...accepted(started), notes, accesses };
}

/** Opens a stream; `ended` resolves with whether it was cut short. */
export async function openStream(url: string, token?: string): Promise<{ readonly ended: Promise<boolean> }> {
  const answer = await fetch(`${url}/v1/events`, { headers: token ? { Authorization: `Bearer ${token}` } : {} });
  if (answer.status !== 200) throw new Error(await answer.text());
  return {
    ended: answer.text().then(
      () => false,
      () => true,
    ),
  };
}
