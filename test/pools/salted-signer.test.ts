import test from "ava";
import { nobleEngine } from "../../pools/noble.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { publicKeyOf } from "../../pools/public-key.ts";
import { loadCurve, nobleCurve, saltedSigner } from "../../pools/salted-signer.ts";
import fc from "../properties.ts";

for (const [name, curve, numRuns] of [
  ["libsodium", await loadCurve(), 100],
  ["the reference", nobleCurve, 10],
] as const) {
  test(`with ${name}, two signers of one key make different signatures, which strict verifiers accept`, async (t) => {
    const seeds = fc.uint8Array({ minLength: 32, maxLength: 32 });
    const messages = fc.array(fc.uint8Array({ maxLength: 300, size: "max" }), { minLength: 1, maxLength: 3 });
    const property = fc.property(seeds, messages, (seed, all) => {
      const [one, other, key] = [saltedSigner(curve, seed), saltedSigner(curve, seed), publicKeyOf(seed)];
      for (const message of all) {
        const signature = one(message);
        t.true(opensslEngine.accepts(signature, message, key) && nobleEngine.verify(signature, message, key));
        t.notDeepEqual(other(message).subarray(0, 32), signature.subarray(0, 32));
        // One nonce for two messages would reveal the key.
        t.notDeepEqual(one(Uint8Array.of(...message, 0)).subarray(0, 32), signature.subarray(0, 32));
        t.deepEqual(one(message), signature);
      }
    });
    await fc.assert(property, { numRuns });
  });
}
