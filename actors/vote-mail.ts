/**
 * The actor that gets each message of a validator: other nodes' messages come from the receiver, this node's own from
 * the sender.
 */
import { passedCertificateIn } from "../wire/certificate.ts";
import type { Opened } from "../wire/envelope.ts";
import type { Post } from "./mailbox.ts";
import { detach } from "./receiver/detach.ts";

type Signed = Pick<Opened, "body" | "signature">;

/** The mail for a vote, also for a node's own; undefined for any other message. The signature must be valid. */
export function mailOfVote({ body, signature }: Signed): Post | undefined {
  switch (body.$case) {
    case "appendEntriesResponse":
      return { to: "commit-tracker", mail: { kind: "vote", of: "replication", vote: body.value, signature } };
    case "commitVote":
      return { to: "commit-tracker", mail: { kind: "vote", of: "commit", vote: body.value, signature } };
    case "timeout":
      return { to: "consensus", mail: { kind: "timeout", value: body.value, signature } };
    case "requestVoteResponse":
      return { to: "consensus", mail: { kind: "requestVoteResponse", value: body.value, signature } };
    default:
      return undefined;
  }
}

/**
 * The mail for a peer's message without entries. It holds views of the frame, which is small and owns its memory. The
 * signature must be valid.
 */
export function mailOfPeer(signed: Signed): Post | undefined {
  const { body } = signed;
  switch (body.$case) {
    case "nack":
      return { to: "consensus", mail: { kind: "nack", value: body.value } };
    case "ping":
      return { to: "consensus", mail: { kind: "ping", value: body.value } };
    case "requestVote":
      return { to: "consensus", mail: { kind: "requestVote", value: body.value } };
    case "syncRequest":
      return { to: "consensus", mail: { kind: "syncRequest", value: body.value } };
    case "syncResponse": {
      const end = passedCertificateIn(body);
      return (
        end && { to: "commit-tracker", mail: { kind: "certificate", of: end.$case, certificate: detach(end.value) } }
      );
    }
    default:
      return mailOfVote(signed);
  }
}
