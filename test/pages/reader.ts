/**
 * A reader of the manual, who types its commands in a temporary folder. `juno` is this checkout's.
 *
 *     const reader = newReader();
 *     test.after.always(() => dismiss(reader));
 *     await run(reader, "juno up -n 1 --detach");
 *     await untilGateway(reader);
 *     await follow(t, reader, blocksOf("docs/operating/members.md", "console", "Quotas"));
 */
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { isLaunched, launcherPid } from "../../cluster/ops/launch/launcher-lock.ts";
import { shellWord } from "../../config/juno-command.ts";
import { junoEntry, mostlyIdle } from "../e2e/cluster-processes.ts";
import { eventually } from "../eventually.ts";
import { type Reader, stopAll } from "../package/follow-page.ts";

/** `root` is the temporary folder, and `folder` begins as an empty folder in it. */
export type CheckoutReader = Reader & { readonly root: string };

/** `adapt` sees each command first, as the page has it. */
export function newReader(adapt: (command: string) => string = (command) => command): CheckoutReader {
  const root = mkdtempSync(join(tmpdir(), "juno-page-"));
  const [bin, folder] = [join(root, "bin"), join(root, "home")];
  for (const one of [bin, folder]) mkdirSync(one);
  const script = `#!/bin/sh\nexec ${shellWord(process.execPath)} ${shellWord(junoEntry)} "$@"\n`;
  writeFileSync(join(bin, "juno"), script, { mode: 0o755 });
  const { PATH, TMPDIR, TEST_OWNER, NODE_OPTIONS, NODE_COMPILE_CACHE, JUNO_PORT_COUNTER } = process.env;
  const inherited = { TMPDIR, TEST_OWNER, NODE_OPTIONS, NODE_COMPILE_CACHE, JUNO_PORT_COUNTER };
  const env: NodeJS.ProcessEnv = {
    ...inherited,
    ...mostlyIdle,
    HOME: folder,
    PATH: [bin, dirname(process.execPath), PATH].join(delimiter),
  };
  return { root, folder, env, running: [], adapt: (command) => onThisMachine(adapt(command), env.GATEWAY) };
}

/** Replaces the examples' hosts and the default ports. `--hosts` cannot use free ports, so do not start such a cluster. */
function onThisMachine(command: string, gateway: string | undefined): string {
  return command
    .replaceAll(/\bnpx juno\b|\bnpm run (--silent )?juno --/g, "juno")
    .replaceAll(/\bnpx node\b/g, "node")
    .replaceAll(/\b[\w.-]+\.example(\.org|\.com)?\b/g, "127.0.0.1")
    .replaceAll(/\bjuno (up|init|recover|found card)\b(?!.* --(base-port|hosts)\b)/g, "$& --base-port 0")
    .replaceAll(/(http:\/\/)?(localhost|127\.0\.0\.1):10300\b/g, () => {
      if (gateway === undefined) throw new Error(`call untilGateway before: ${command}`);
      return gateway;
    });
}

/** Waits until the gateway is ready, and returns its address. From then on, `$GATEWAY` and `localhost:10300` mean this gateway. */
export async function untilGateway(reader: Reader, config = "juno-data/gateway/config.toml"): Promise<string> {
  const file = join(reader.folder, config);
  const url = await eventually(`the address in ${file}`, async () =>
    existsSync(file) ? /^listen = "(.*?)"/m.exec(readFileSync(file, "utf8"))?.[1] : undefined,
  );
  await untilAnswers(`${url}/readyz`);
  reader.env.GATEWAY = url;
  const tokenFile = join(dirname(file), "token");
  if (existsSync(tokenFile)) reader.env.TOKEN_FILE = tokenFile;
  return url;
}

export async function untilAnswers(url: string): Promise<void> {
  await eventually(url, async () => (await fetch(url).catch(() => undefined))?.ok || undefined);
}

/** Stops the commands with `&` and the clusters of `up --detach`, and removes the folder. */
export async function dismiss(reader: CheckoutReader): Promise<void> {
  await stopAll(reader);
  for (const file of globSync("**/up.pid", { cwd: reader.root })) {
    const dir = join(reader.root, dirname(file));
    const pid = launcherPid(dir);
    if (pid !== undefined) process.kill(pid, "SIGTERM");
    await eventually(`the cluster of ${dir} to stop`, async () => (isLaunched(dir) ? undefined : true));
  }
  rmSync(reader.root, { recursive: true, force: true });
}
