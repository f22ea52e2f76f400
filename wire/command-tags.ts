/**
 * Field tags of a signed command, for the hand-written codecs: field number * 8 + wire type, one byte each.
 * Source: docs/reference/wire-format.md, wire/juno.proto.
 */

// The envelope.
export const signedTag = 0x0a;
export const signatureTag = 0x12;
// The signed message, after its domain and cluster (signed-prefix.ts).
export const signerTag = 0x18;
export const commandTag = 0x52;
// The command.
export const clientTag = 0x08;
export const requestTag = 0x10;
export const payloadTag = 0x1a;
/** The unsigned field behind an envelope (hints.ts). */
export const hintsTag = 0x1a;
