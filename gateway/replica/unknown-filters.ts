/** Finds a filter of the log that names no published module or event. A misspelt one would hide every entry. */
import type { Contracts } from "../../state-machine/contracts.ts";

const listedMax = 20;

export function flawOfFilter(
  { checked }: Contracts,
  { module, event }: { readonly module?: string | undefined; readonly event?: string | undefined },
): string | undefined {
  if (module === undefined && event === undefined) return undefined;
  // The log also has the events of earlier versions.
  const versions = [...checked.values()];
  const paths = versions.map(({ path }) => path);
  if (module !== undefined && !paths.includes(module)) return unknown("module", module, paths);
  const events = versions.flatMap(({ path, core }) => core.events.map(({ name }) => ({ path, name })));
  const isNamed = ({ path, name }: (typeof events)[number]): boolean => event === name || event === `${path}.${name}`;
  if (event === undefined || events.some(isNamed)) return undefined;
  const ofModule = events.filter(({ path }) => path === module || event.startsWith(`${path}.`));
  const offered = (ofModule.length > 0 ? ofModule : events).map(({ path, name }) => `${path}.${name}`);
  return unknown("event", event, offered);
}

function unknown(kind: string, name: string, known: readonly string[]): string {
  const names = [...new Set(known)].sort();
  const list = names.slice(0, listedMax).join(", ") + (names.length > listedMax ? ", …" : "");
  const shown = JSON.stringify(name.slice(0, 100));
  return `no ${kind} ${shown} is published${names.length === 0 ? "" : `; there are: ${list}`}`;
}
