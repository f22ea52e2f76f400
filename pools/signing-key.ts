/** A key that signs: in this process, or elsewhere, such as in a hardware module. */
import { opensslEngine } from "./openssl.ts";

/** `sign` throws one line if it cannot. */
export type OutsideKey = { readonly publicKey: Uint8Array; readonly sign: (message: Uint8Array) => Uint8Array };

export type SigningKey = OutsideKey | { readonly publicKey: Uint8Array; readonly secretSeed: Uint8Array };

export function signWith(key: SigningKey, message: Uint8Array): Uint8Array {
  return "sign" in key ? key.sign(message) : opensslEngine.sign(message, key.secretSeed);
}
