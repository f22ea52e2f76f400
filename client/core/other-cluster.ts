/** Decides that another cluster has taken the addresses of this client's. Anyone can forge the notices, so the client keeps dialing. */
import { faultyMax } from "../../wire/quorum.ts";
import type { NodeId } from "../../wire/types.ts";
import type { State } from "./state.ts";

/** Each comes on a new connection. Meanwhile, any node of the client's own cluster has had time to connect. */
const noticesMin = 4;

export function countNotice({ notices, preference, validators, emit }: State, node: NodeId): void {
  notices.set(node, (notices.get(node) ?? 0) + 1);
  const foreign = [...notices].filter(([id, count]) => validators.has(id) && count >= noticesMin);
  const hasOwnNode = [...preference.connected].some((id) => !notices.has(id));
  if (foreign.length > faultyMax(validators.size) && !hasOwnNode) emit({ kind: "replaced" });
}
