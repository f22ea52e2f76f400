/** Takes a new configuration into use: other validators are dialed, and only their answers count. */
import { removedNodes } from "../wire/configuration.ts";
import type { Configuration, NodeId } from "../wire/types.ts";
import { forgetClaims } from "./core/matching.ts";
import { askAgain } from "./queries.ts";
import type { Session } from "./session.ts";

/** The most requests under way that are sent again at once on a new connection; more wait for the retry. */
const greetingRequestsMax = 256;

/** The nodes whose answers count: the validators, or only the one that the client trusts. */
export function answeringNodes(
  { validators, standbys }: Configuration,
  trust: NodeId | undefined,
): Map<NodeId, Uint8Array> {
  const nodes = trust === undefined ? validators : [...validators, ...standbys].filter(({ id }) => id === trust);
  return new Map(nodes.map(({ id, publicKey }) => [id as NodeId, publicKey]));
}

/** Counts only the answers of this configuration's nodes from now on, and connects to them. */
export function adoptConfiguration(session: Session, configuration: Configuration): void {
  const { config, matching, preference, numbering, queries, links } = session;
  const { validators } = config.members;
  validators.clear();
  for (const [node, key] of answeringNodes(configuration, config.trust)) validators.set(node, key);
  forgetClaims(matching);
  const urls = urlsOf(configuration, config.urls, config.trust);
  preference.validators = urls.size;
  preference.needed = matching.agreeing;
  numbering.validators = validators.size;
  links.follow(urls);
  for (const node of preference.connected) repeatTo(session, node);
  askAgain(queries);
}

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

/** Requests under way may have been lost with this validator's last connection, or with its last process. */
export function repeatTo({ pending, limits, links, identity }: Session, node: NodeId): void {
  const { requests, bytes } = pending;
  if (requests.size === 0 || requests.size > greetingRequestsMax || bytes > limits.chunkBytesMax) return;
  links.send(node, identity.batch([...requests.values()].map(({ command }) => command)));
}
