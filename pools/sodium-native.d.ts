/** Types for the part of sodium-native that is used here; the package has none. */
declare module "sodium-native" {
  type Sodium = {
    /** True if the first 64 bytes of `signature` are valid; throws on a shorter one or a key that is not 32 bytes. */
    crypto_sign_verify_detached(signature: Uint8Array, message: Uint8Array, publicKey: Uint8Array): boolean;
    /** Writes 64 bytes into `signature`; `secretKey` is the seed and the public key, 64 bytes. */
    crypto_sign_detached(signature: Uint8Array, message: Uint8Array, secretKey: Uint8Array): void;
    /** Writes 32 bytes into `publicKey` and 64 into `secretKey`. */
    crypto_sign_seed_keypair(publicKey: Uint8Array, secretKey: Uint8Array, seed: Uint8Array): void;
    /** Writes the 64 bytes of `wide`, modulo the group's order, into the 32 of `scalar`. */
    crypto_core_ed25519_scalar_reduce(scalar: Uint8Array, wide: Uint8Array): void;
    /** Writes 32 bytes into `point`; throws if the scalar is 0. */
    crypto_scalarmult_ed25519_base_noclamp(point: Uint8Array, scalar: Uint8Array): void;
  };
  const sodium: Sodium;
  export default sodium;
}
