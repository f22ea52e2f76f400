import { appendFileSync, writeFileSync } from "node:fs";
import { copyFromCheckout, cover, example, given } from "./terminal.ts";

cover("hopper");

given("three modules, one of them badly formatted", () => {
  for (const file of ["coin.hop", "escrow.hop"]) copyFromCheckout(`hopper/std/${file}`, file);
  appendFileSync("coin.hop", "\nlaw owned (who : Principal) = main(who).owner == who\n");
  appendFileSync("escrow.hop", "\n\n");
  writeFileSync("invoice.hop", "module invoice\n\ntable due : Text => Nat\n");
  writeFileSync("lines.txt", 'main(key("ann")).name\n');
});
example("juno hopper check escrow.hop", /ok.*[\da-f]{16}/);
example("juno hopper check -o ndjson *.hop", /^({.*}\n){3}$/);
example("juno hopper fmt escrow.hop", /escrow\.hop/);
example("juno hopper fmt --check *.hop", /^$/);
example("juno hopper test escrow.hop", /\d+ gas.*all passed/s);
example("juno hopper test coin.hop --runs 10000 --seed 7", /law owned \(10000 runs\)/);
example(
  `juno hopper run coin.hop issue 'Unit(key("bank"), "USD")' 'main(key("alice"))' 100 --as bank`,
  /\+ .*alice.*100/,
);
example(
  `juno hopper run coin.hop 'issue(usd, main(key("alice")), 5)' --as bank --first 'let usd = Unit(key("bank"), "USD")'`,
  /\+ .*alice.*5/,
);
example("juno hopper cost coin.hop", /transfer +\d+/);
example("juno hopper types invoice.hop > invoice.mts", /export const invoice\b/, { effect: "cat invoice.mts" });
example("juno hopper repl coin.hop", /\b42\b/, { input: "6 * 7\n" });
example("juno hopper repl coin.hop < lines.txt", /"main"/);

const request = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "initialize", params: { capabilities: {} } });
example("juno hopper lsp --stdio", /"hoverProvider":true/, {
  input: `Content-Length: ${request.length}\r\n\r\n${request}`,
  keepsRunning: true,
});
