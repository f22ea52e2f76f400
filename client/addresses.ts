/** The nodes that a client dials. */
import { removedNodes } from "../wire/configuration.ts";
import type { Configuration, NodeId } from "../wire/types.ts";

/**
 * Where the validators listen for clients, as far as known. `given` may also list nodes that joined after this configuration: they
 * help a client whose known validators are all gone.
 */
export function urlsOf(
  configuration: Configuration,
  given: ReadonlyMap<NodeId, string>,
  trust?: NodeId,
): Map<NodeId, string> {
  const { validators, standbys, joining } = configuration;
  const gone = removedNodes(configuration);
  // Those that are about to join may be the only ones left when this client comes back.
  const next = standbys.filter(({ id }) => trust !== undefined || joining?.join.includes(id));
  const wanted = [...validators, ...next];
  const listed = wanted.flatMap(({ id, clients }) => (clients === "" ? [] : [[id as NodeId, clients] as const]));
  return new Map([...listed, ...given].filter(([node]) => !gone.has(node) && (trust ?? node) === node));
}
