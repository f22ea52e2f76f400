/** The engine simd, and valid and invalid signatures for it. */
import { type Engine, loadEngine } from "../../pools/engine.ts";
import { generateKeyPair } from "../../pools/public-key.ts";
import type { OneCheck } from "./batch-of.ts";
import type { Signer } from "./mutated-checks.ts";

export const engine: Engine = await loadEngine("simd");

const signers: readonly Signer[] = Array.from({ length: 16 }, newSigner);

export function newSigner(): Signer {
  const { publicKey, secretSeed } = generateKeyPair();
  return { key: publicKey, sign: (message) => engine.sign(message, secretSeed) };
}

export const signerOf = (number: number): Signer => signers[number % signers.length] ?? newSigner();

export function honest(number: number, { key, sign }: Signer = signerOf(number), bytes = 100): OneCheck {
  const message = Buffer.from(`message ${number}`.padEnd(bytes, "."));
  return { key, message, signature: Uint8Array.from(sign(message)) };
}

/** R decodes and S is below the order, but the equation does not hold. */
export function wrong(number: number, signer?: Signer): OneCheck {
  const check = honest(number, signer);
  return { ...check, message: Buffer.concat([check.message, Buffer.from("!")]) };
}
