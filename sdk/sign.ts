/** Commands signed by the program itself, so that a gateway can only pass them on or lose them. */
import { clientTag, signatureTag, signedTag, signerTag } from "../wire/command-tags.ts";
import { commandWriter } from "../wire/command-writer.ts";
import { bytesFieldBytes, numberFieldBytes, putBytes, putNumber } from "../wire/fields.ts";
import { signedPrefix } from "../wire/signed-prefix.ts";
import type { ClientId, Digest, RequestId } from "../wire/types.ts";

/** Field tags of a HELLO (field 12 of a signed message), which are not in wire/command-tags.ts. */
const helloTag = 0x62;
const nodeTag = 0x10;

/** WebCrypto's `CryptoKey`. That name is global only with the DOM library or the newest types of Node. */
export type WebKey = Parameters<typeof crypto.subtle.sign>[1];

export type Signer = {
  /** The client's id in the genesis. */
  readonly client: number;
  readonly sign: (message: Uint8Array) => Promise<Uint8Array>;
};

/**
 * Signs with an Ed25519 key of WebCrypto, which may be one that cannot be extracted. Browsers have it on https and on
 * localhost only.
 */
export function signerOf(privateKey: WebKey, client: number): Signer {
  return {
    client,
    sign: async (message) => new Uint8Array(await crypto.subtle.sign("Ed25519", privateKey, Uint8Array.from(message))),
  };
}

/** The envelope of a signed command, as the ledger stores it. */
export async function signCommand(
  cluster: Digest,
  { client, sign }: Signer,
  request: number,
  payload: Uint8Array,
): Promise<Uint8Array> {
  // WebCrypto signs asynchronously: write the envelope with an empty signature, which is its end, and fill it in.
  let signed: Uint8Array = new Uint8Array();
  const write = commandWriter(cluster, client as ClientId, (message) => {
    signed = message;
    return new Uint8Array(64);
  });
  const envelope = write(request as RequestId, payload);
  envelope.set(await sign(signed), envelope.length - 64);
  return envelope;
}

/** The first message on a client's connection to `node`; results of its commands come there. */
export async function signGreeting(cluster: Digest, { client, sign }: Signer, node: number): Promise<Uint8Array> {
  const prefix = signedPrefix("hello", cluster);
  const bodyBytes = numberFieldBytes(client) + numberFieldBytes(node);
  const signed = new Uint8Array(prefix.length + numberFieldBytes(client) + 2 + bodyBytes);
  signed.set(prefix);
  let at = putNumber(signed, prefix.length, signerTag, client);
  signed[at++] = helloTag;
  signed[at++] = bodyBytes;
  at = putNumber(signed, at, clientTag, client);
  putNumber(signed, at, nodeTag, node);
  const signature = await sign(signed);
  const frame = new Uint8Array(bytesFieldBytes(signed) + bytesFieldBytes(signature));
  putBytes(frame, putBytes(frame, 0, signedTag, signed), signatureTag, signature);
  return frame;
}
