/**
 * Field tags of a CommandResponse, for the hand-written codecs: field number * 8 + wire type, one byte each.
 * Source: docs/reference/wire-format.md, wire/juno.proto.
 */

/** The response in the signed message, after the signer (command-tags.ts). */
export const responseTag = 0x6a;
// The response.
export const nodeTag = 0x08;
export const clientTag = 0x10;
export const resultsTag = 0x1a;
export const leadingTag = 0x20;
// A result.
export const requestTag = 0x08;
export const indexTag = 0x10;
export const outcomeTag = 0x1a;
