/** Reads the nodes' settings from `--set` and the environment. Each is applied or refused before a run starts. */
import { Stop } from "../../cli/stop.ts";
import { nodeDefaults, renderNodeConfig } from "../../config/node-config.ts";
import { type Environment, variableOf } from "../../config/settings/layers.ts";
import { type NodeConfigFile, nodeKeys } from "../../config/settings/node-keys.ts";
import { readSettings } from "../../config/settings/read-settings.ts";

/** The values of each `section.key`; several values make a sweep. */
export type NodeSettings = ReadonlyMap<string, readonly string[]>;

/** The other sections say who and where a node is, which the benchmark decides. */
export const tunedSections = ["verifier", "consensus", "threads", "limits", "log"] as const;
const otherVariable = /^JUNO_(NODE|LISTEN|TLS|CLIENT|GATEWAY)_/;

/** Throws if a key or a value is wrong. A flag overrides a variable. */
export function readNodeSettings(set: readonly string[], env: Environment): NodeSettings {
  const only = `a benchmark takes only the nodes' settings in ${tunedSections.join(", ")}`;
  const other = Object.keys(env).find((name) => otherVariable.test(name));
  if (other !== undefined) throw new Stop(`${other}: ${only}; unset this variable`);
  requireValid(env, {});
  const settings = new Map<string, readonly string[]>();
  const pairs = new Set<string>();
  for (const section of tunedSections) {
    for (const [key, { fallback }] of Object.entries(nodeKeys[section].settings)) {
      const text = env[variableOf(section, key)];
      if (text !== undefined) settings.set(`${section}.${key}`, [text]);
      if (Array.isArray(fallback)) pairs.add(`${section}.${key}`);
    }
  }
  for (const one of set) {
    const [, key, text] = /^([^=]+)=(.+)$/s.exec(one) ?? [];
    if (key === undefined || text === undefined)
      throw new Stop(`--set ${one}: write KEY=VALUE, as in consensus.batchCommandsMax=128`);
    if (set.filter((given) => given.startsWith(`${key}=`)).length > 1)
      throw new Stop(`--set ${key} is given twice; list its values with commas`);
    if (!tunedSections.some((name) => key.startsWith(`${name}.`))) throw new Stop(`--set ${key}: ${only}`);
    const values = [...new Set(text.split(pairs.has(key) ? /(?<=\])\s*,/ : ",").map((value) => value.trim()))];
    for (const value of values) requireValid({}, { [key]: value });
    settings.set(key, values);
  }
  return settings;
}

/** As KEY=VALUE, with the values of a sweep joined by commas. */
export function settingTexts(settings: NodeSettings): string[] {
  return [...settings].map(([key, values]) => `${key}=${values.join()}`);
}

function requireValid(env: Environment, overrides: Readonly<Record<string, string>>): void {
  const text = renderNodeConfig(nodeDefaults(0, "node0"));
  // Nodes report contradictions between settings when they start.
  const read = readSettings<NodeConfigFile>(nodeKeys, { file: "settings", text, env, overrides }, () => []);
  if (!read.ok) throw new Stop(read.reason);
}
