/**
 * A Compose file for the members of a cluster on this machine. Containers use the machine's network and see files at their usual paths, so
 * the configurations stay as they are, and `juno status` and clients work as before.
 */
import { relative, sep } from "node:path";
import { isLocalImage } from "./container.ts";

export type ComposeService = {
  readonly name: string;
  /** The `juno` verb that runs it. */
  readonly verb: "start" | "gateway";
  /** Its config.toml; all paths are absolute. */
  readonly config: string;
  /** Folders that it writes to. */
  readonly writes: readonly string[];
  /** Files and folders that it only reads. */
  readonly reads: readonly string[];
  /** Who owns the files, as `uid:gid`. */
  readonly user: string;
};

export function composeFile(services: readonly ComposeService[], image: string): string {
  const file = { name: "juno", services: Object.fromEntries(services.map((one) => [one.name, serviceOf(one, image)])) };
  return `${JSON.stringify(file, (_, value) => (typeof value === "string" ? plain(value) : value), 2)}\n`;
}

/** In a Compose file `$` begins a variable. */
function plain(text: string): string {
  return text.replaceAll("$", "$$$$");
}

function serviceOf({ verb, config, writes, reads, user }: ComposeService, image: string): object {
  const written = outermost(writes);
  const read = outermost(reads).filter((path) => !written.some((folder) => isWithin(path, folder)));
  return {
    image,
    build: { context: "." },
    pull_policy: isLocalImage(image) ? "never" : "missing",
    command: [verb, "--config", config],
    network_mode: "host",
    restart: "unless-stopped",
    stop_grace_period: "10s",
    user,
    read_only: true,
    tmpfs: ["/tmp"],
    cap_drop: ["ALL"],
    security_opt: ["no-new-privileges:true"],
    ulimits: { nofile: 16_384 },
    volumes: [...written.map((path) => mountOf(path, false)), ...read.map((path) => mountOf(path, true))],
  };
}

/** The long form, in which a path may hold any character. */
function mountOf(path: string, isReadOnly: boolean): object {
  return { type: "bind", source: path, target: path, read_only: isReadOnly, bind: { create_host_path: false } };
}

/** The paths that lie in no other of them, each once. */
export function outermost(paths: readonly string[]): readonly string[] {
  const all = [...new Set(paths)];
  return all.filter((path) => !all.some((other) => other !== path && isWithin(path, other)));
}

function isWithin(path: string, folder: string): boolean {
  const way = relative(folder, path);
  return way !== ".." && !way.startsWith(`..${sep}`);
}
