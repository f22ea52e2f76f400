/** The two votes for a point, as messages to everyone. They may be sent only once what they promise is durable. */
import type { Certificate, Digest, LogIndex } from "../wire/types.ts";
import type { Outgoing } from "./protocol.ts";
import type { State } from "./state.ts";

/** "My log up to this point is durable, and every client's signature in it is valid." */
export function acknowledgement(state: State, index: LogIndex, hash: Digest): Outgoing {
  const value = { term: state.term, node: state.config.self, index, hash };
  return { kind: "body", to: "everyone", body: { $case: "appendEntriesResponse", value } };
}

/** "I hold a replication certificate for this point, and it is durable." */
export function commitVote(state: State, certificate: Certificate): Outgoing {
  const { term, index, hash } = certificate;
  return {
    kind: "body",
    to: "everyone",
    body: { $case: "commitVote", value: { term, node: state.config.self, index, hash } },
  };
}
