/** Signs a client's messages: hellos, commands, batches and queries. */
import type { Hash } from "../../wire/chain.ts";
import { draftWriter, signDraft } from "../../wire/command-writer.ts";
import { encodeSigned, open } from "../../wire/envelope.ts";
import { seal } from "../../wire/signature-input.ts";
import type { Body, ClientId, Digest, LogIndex, NodeId, RequestId } from "../../wire/types.ts";

export type Identity = {
  readonly hello: (node: NodeId) => Uint8Array;
  /** One signed command: these bytes are sent, logged and kept forever. */
  readonly command: (request: RequestId, payload: Uint8Array) => Uint8Array;
  /** The same bytes without the signature, which `sign` then writes into them. */
  readonly draft: (request: RequestId, payload: Uint8Array) => Uint8Array;
  readonly sign: (draft: Uint8Array) => void;
  /** Reads such a command; throws if it is another client's. */
  readonly read: (command: Uint8Array) => { readonly request: RequestId; readonly payload: Uint8Array };
  /** A frame of signed commands, with its own signature. */
  readonly batch: (commands: readonly Uint8Array[]) => Uint8Array;
  /** A question to the state machine, at a log index. */
  readonly query: (request: RequestId, index: LogIndex, question: Uint8Array) => Uint8Array;
  /** Asks a node for the configurations after the one of this index. */
  readonly askConfiguration: (node: NodeId, fromIndex: LogIndex) => Uint8Array;
  /** Asks a node for committed entries; it waits a moment for those that it lacks. */
  readonly askLog: (node: NodeId, fromIndex: LogIndex) => Uint8Array;
};

const logWaitMs = 1000;

/** `sign` signs with the client's key. */
export function createIdentity(
  cluster: Digest,
  client: ClientId,
  hash: Hash,
  sign: (message: Uint8Array) => Uint8Array,
): Identity {
  const sealed = (body: Body): Uint8Array => seal(hash, body.$case, encodeSigned(cluster, client, body), sign);
  const draft = draftWriter(cluster, client);
  return {
    hello: (node) => sealed({ $case: "hello", value: { client, node } }),
    command: (request, payload) => signDraft(draft(request, payload), sign),
    draft,
    sign: (unsigned) => void signDraft(unsigned, sign),
    read: (command) => {
      const opened = open(command, cluster);
      if (opened.ok && opened.value.body.$case === "command" && opened.value.body.value.client === client) {
        return opened.value.body.value;
      }
      throw new Error("not a command of this client's");
    },
    batch: (commands) => sealed({ $case: "commandBatch", value: { client, commands } }),
    query: (request, index, question) => sealed({ $case: "query", value: { client, request, index, question } }),
    askLog: (node, fromIndex) => sealed({ $case: "logRequest", value: { client, node, fromIndex, wait: logWaitMs } }),
    askConfiguration: (node, fromIndex) =>
      sealed({ $case: "configurationRequest", value: { client, node, fromIndex } }),
  };
}
