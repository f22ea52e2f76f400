/** The signature engines: implementations of Ed25519 behind one interface. All give the same verdict on every input. */
import type { FastEngine } from "./one-verdict.ts";
import type { SignatureBatch } from "./signature-batch.ts";

/**
 * `simd` is the fastest for batches and the default, `sodium` is a native add-on, `openssl` comes with Node, and
 * `noble` is the reference.
 */
export type EngineName = "noble" | "openssl" | "simd" | "sodium";

/** All engines, the fastest first. */
export const engineNames: readonly EngineName[] = ["simd", "sodium", "openssl", "noble"];

export type Engine = {
  readonly name: EngineName;
  /**
   * True if the signature is valid by ZIP-215 (cofactored, hashing the encodings as received). Accepts any bytes and
   * never throws: a signature that is not 64 bytes or a key that is not 32 is invalid. The bytes may be in shared
   * memory, and must not change meanwhile.
   */
  readonly verify: (signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array) => boolean;
  /** Signs by RFC 8032, so all engines return the same 64 bytes. Throws unless the seed has 32 bytes. */
  readonly sign: (message: Uint8Array, secretSeed: Uint8Array) => Uint8Array;
  /** Only for engines that check a batch faster than its signatures one by one. */
  readonly many?: ManyChecks;
};

type ManyChecks = {
  /** Most checks in one call, so that it takes a few milliseconds even if all are invalid. */
  readonly checksMax: number;
  /** Writes 1 or 0 into `valid` for each check from `start` to `end`, with the verdicts of `Engine.verify`. */
  readonly verify: (batch: SignatureBatch, start: number, end: number, valid: Uint8Array) => void;
};

/** Loads only the named engine. Throws one clear line if it cannot run on this machine. */
export async function loadEngine(name: EngineName): Promise<Engine> {
  const [{ nobleEngine }, { oneVerdict }] = await Promise.all([import("./noble.ts"), import("./one-verdict.ts")]);
  switch (name) {
    case "noble":
      return nobleEngine;
    case "openssl":
      return oneVerdict((await import("./openssl.ts")).opensslEngine, nobleEngine);
    case "sodium":
      return oneVerdict(await loadSodium(), nobleEngine);
    case "simd":
      return loadSimd(nobleEngine);
  }
}

async function loadSodium(): Promise<FastEngine> {
  try {
    return (await import("./sodium.ts")).sodiumEngine;
  } catch (error) {
    throw new Error(`sodium-native cannot be loaded here (${firstLine(error)}); choose engine = "simd" or "openssl"`);
  }
}

async function loadSimd(reference: Engine): Promise<Engine> {
  const [native, { createSimdEngine }] = await Promise.all([loadNative(), import("./simd.ts")]);
  try {
    return createSimdEngine(native, reference);
  } catch (error) {
    // A file that cannot be read is not the processor's fault.
    if (error instanceof Error && "syscall" in error) throw error;
    throw new Error(
      `this machine does not support WebAssembly's relaxed SIMD (${firstLine(error)}); choose engine = "sodium"`,
    );
  }
}

/** libsodium if it can be loaded, otherwise OpenSSL. */
async function loadNative(): Promise<FastEngine> {
  try {
    return await loadSodium();
  } catch {
    return (await import("./openssl.ts")).opensslEngine;
  }
}

function firstLine(error: unknown): string | undefined {
  return error instanceof Error ? error.message.split("\n", 1)[0] : String(error);
}
