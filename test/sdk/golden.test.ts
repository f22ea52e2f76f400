/** The vectors for other languages. They are never generated again: signed calls and receipts have to stay valid in later versions. */
import { readFileSync } from "node:fs";
import { bytesToHex, hexToBytes } from "@noble/hashes/utils.js";
import test from "ava";
import { checkSource } from "../../client/contracts/known-modules.ts";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { encodeArguments } from "../../hopper/json/encode-json.ts";
import { readValue } from "../../hopper/json/read-value.ts";
import { hexOf } from "../../hopper/run/print/show.ts";
import { loadEngine } from "../../pools/engine.ts";
import { checkReceipt, signCall } from "../../sdk/index.ts";
import { messageOf, readSignedFile } from "../../state-machine/proposal.ts";
import { accepted } from "../cluster/reason-of.ts";

const golden = JSON.parse(readFileSync(new URL("../../docs/clients/golden.json", import.meta.url), "utf8"));

test("each golden value goes from its text through JSON to its bytes", (t) => {
  for (const { type, json, text, bytes } of golden.values) {
    const source = { file: "m.hop", text: `module m\n${golden.types}\ncommand send (value : ${type}) = value\n` };
    const [encoded = ""] = accepted(
      encodeArguments(interfaceOfModule(accepted(checkSource(source))), "send", { value: json }),
    );
    t.deepEqual([readValue(text), hexOf({ bytes: encoded })], [json, bytes], text);
  }
});

test("the golden call has its bytes and its message, and OpenSSL finds its signature valid", async (t) => {
  const { call, message, signed } = golden.signedCall;
  const made = await signCall({
    genesis: golden.genesis,
    interface: golden.interface,
    call,
    keys: signed.keys,
    after: 1,
  });
  t.is(made.command, signed.command);
  t.is(bytesToHex(messageOf(hexToBytes(golden.genesis.clusterId), accepted(readSignedFile(signed)))), message);
  const { verify } = await loadEngine("openssl");
  t.true(verify(hexToBytes(signed.signatures[0]), hexToBytes(message), hexToBytes(signed.keys[0])));
});

test("the golden receipts show their results", (t) => {
  for (const { receipt, shows } of golden.receipts)
    t.like(accepted(checkReceipt(golden.genesis, receipt, golden.interface)), shows);
});
