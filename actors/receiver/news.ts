/** The mail that reports changes of connections to other actors. Each function returns a change only once. */
import type { Post } from "../mailbox.ts";
import { modeOf, wantsShort } from "./client-connections.ts";
import type { State } from "./receiver-state.ts";

/** Tells consensus that others have entered a later configuration. */
export function aheadNews(state: State): readonly Post[] {
  const { ahead: node } = state;
  if (node === undefined) return [];
  state.ahead = undefined;
  return [{ to: "consensus", mail: { kind: "laterConfiguration", node } }];
}

/** Tells a standby's consensus which nodes have greeted it on a connection that is still open. */
export function reachNews({ peers, members }: State): readonly Post[] {
  if (!peers.isReachChanged || members.validators.has(peers.self)) return [];
  peers.isReachChanged = false;
  const nodes = [...peers.byConnection.values()].flatMap(({ node, greeted }) => (greeted ? [node] : []));
  return [{ to: "consensus", mail: { kind: "reachedBy", nodes } }];
}

/** Tells consensus which peers have connected, and what they have announced. */
export function greetingNews({ peers: { greetings } }: State): readonly Post[] {
  if (greetings.size === 0) return [];
  const greeted = [...greetings];
  greetings.clear();
  return greeted.map(([node, greeting]) => ({
    to: "consensus",
    mail: { kind: "greeted", node, ...greeting },
  }));
}

/** Tells the sender which peers want hints. */
export function hintsNews({ peers }: State): readonly Post[] {
  if (peers.hintsChanged.size === 0) return [];
  const changed = [...peers.hintsChanged];
  peers.hintsChanged.clear();
  return changed.map((node) => ({
    to: "sender",
    mail: { kind: "hints", node, wanted: peers.wantHints.has(node) },
  }));
}

/** Tells the sender which answers clients want. */
export function modeNews({ clients }: State): readonly Post[] {
  if (clients.changed.size === 0) return [];
  const changed = [...clients.changed];
  clients.changed.clear();
  return changed.map((client) => ({
    to: "sender",
    mail: {
      kind: "answerMode",
      client,
      mode: modeOf(clients, client),
      ...(wantsShort(clients, client) && { isShort: true }),
    },
  }));
}
