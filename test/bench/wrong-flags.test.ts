/** Benchmarks refuse wrong flags with exit code 2, as docs/reference/cli.md promises, and leave no files. */
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { runJunoHere } from "../cli/juno-here.ts";

const folder = mkdtempSync(join(tmpdir(), "juno-wrong-flags-"));
const files = { "empty.mjs": "", "load.mjs": 'export const next = () => "a";', "wrong.toml": "a = 1" };
for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
// Clusters would have their files there.
process.env.TMPDIR = folder;
test.after.always(() => rmSync(folder, { recursive: true }));

/** `@` stands for the folder. */
const refusals: Readonly<Record<string, RegExp>> = {
  "latency --workload demo --payload 0,4096": /leave out --workload or --payload/,
  "latency --workload balances --via keyed": /use --via gateway/,
  "latency --via gateway --audit": /use --via library/,
  "flood --workload demo --accounts 5": /leave out --accounts/,
  "flood --keys 8 --accounts 4": /use --accounts 8/,
  "flood --keys 2 --generators 3": /use --keys 3/,
  "flood --workload @missing.mjs": /no such file/,
  "flood --workload @empty.mjs": /must export a function next/,
  "flood --application @load.mjs": /--workload FILE/,
  "flood --workload balances --audit": /leave out --audit/,
  "cores --only pool --processors 8": /for the part validator/,
  "flood --down 2": /use --nodes 7/,
  "flood --set nonsense": /write KEY=VALUE/,
  "flood --set verifier.threads=many": /must be a whole number/,
  "flood --set verifier.engine=noble --engine simd": /leave out --engine/,
  "flood --processes 1 --set threads.layout=spread": /or --processes/,
  "flood --hosts @missing.toml": /missing\.toml: there is no such file or folder; correct --hosts/,
  "flood --hosts @wrong.toml": /list at least one/,
  "flood --regions @missing.toml": /correct --regions/,
  "flood --regions @wrong.toml --hosts @wrong.toml": /leave out --regions or --hosts/,
  "flood --regions @wrong.toml --delay 5": /leave out --delay or --regions/,
  "recovery --regions @wrong.toml --delay 5": /leave out --delay or --regions/,
  "flood --hosts @wrong.toml --delay 5": /leave out --delay or --hosts/,
  "flood --hosts @wrong.toml --against @": /leave out --against or --hosts/,
  "flood --hosts @wrong.toml --generators 2": /leave out --generators/,
  "flood --hosts @wrong.toml --processes 1": /leave out --hosts or --processes/,
  "flood --hosts @wrong.toml --quiet-client": /leave out --quiet-client or --hosts/,
  "flood --processes 1 --fault kill": /leave out --fault or --processes/,
  "flood --processes 1 --application @load.mjs --workload @load.mjs": /leave out --application or --processes/,
  "flood --against @ --other-client --generators 2": /leave out --generators or --other-client/,
  "flood --fault kill --set log.keepEntries=1000000": /leave out log.keepEntries/,
  "latency --via gateway --payload 9": /use --via library/,
  "latency --via keyed --workload @load.mjs": /use --via library/,
  "recovery --nodes 4,3": /use --nodes 4 or more/,
  "recovery --accounts 5": /leave out --accounts/,
  "recovery --workload balances": /needs a workload that has commands/,
  "hosts --workload demo --accounts 5": /leave out --accounts/,
  "cluster @missing.toml --application @load.mjs": /leave out --application/,
  "cluster @missing.toml --rates 5 --warm-up 0": /leave out --commands, --open, --batch and --warm-up/,
  "flood --other-client": /needs --against/,
  "flood --against @": /is not a checkout/,
  "flood --fault kill --hosts @wrong.toml": /leave out --fault or --hosts/,
  "flood --fault kill --quiet-client": /leave out --quiet-client/,
  "flood --fault kill --commands 5": /use --seconds instead/,
  "flood --fault kill --down 1": /leave out --down/,
  "flood --fault kill --workload balances": /needs a workload that has commands/,
  "flood --out @load.mjs/out": /name another folder with --out/,
  "flood --quik": /did you mean --quick/,
  "throughput --threads 2 --set verifier.threads=3": /leave out verifier\.threads=3/,
  "hosts --down 2": /use --nodes 7/,
  "hosts --tcp cubic,bbr": /must be the name of one algorithm/,
  "recovery --fault partition --nodes 2,4": /use --nodes 4 or more/,
  "recovery --fault partition --set log.keepEntries=1000000": /leave out log.keepEntries/,
  "recovery --payload 64 --workload demo": /leave out --workload or --payload/,
  "recovery --nodes 3": /use --nodes 4 or more/,
  "recovery --set consensus.batchCommandsMax=1,2": /give one value/,
  "first --nodes 65": /nodes: must be a whole number from 1 to 64/,
  "first --engine fast": /one of \(simd\|sodium\|openssl\|noble\)/,
  "first --set consensus.batchCommandsMax=5,6": /give one value/,
  "throughput --nodes 4,4": /must name each value once/,
  "cores --cores 1024": /--cores 1024: only \d+ may be used here; ask for that many at most/,
  "check --only keys,kees": /must name some of engines, keys, /,
  "check --bounds @missing.json": /missing\.json/,
  "cluster @missing.toml": /missing\.toml/,
  "compare @a.json @b.json": /a\.json/,
  "latency --rates 0": /rates: must be a whole number from 1 /,
  "recovery --fault lie": /must name some of kill, freeze, slow, equivocate, /,
  "recovery --fault forge --set log.keepEntries=1000000": /leave out log.keepEntries/,
  "flood --every 1": /every: must be a whole number from 10 /,
  "flood --fault forge --nodes 4,3": /use --nodes 4 or more/,
  "flood --fault forge --seconds 4": /use --seconds 5 or more/,
  "flood --fault censor --application store.mjs": /leave it out of --fault/,
  "flood --set consensus.batchCommandMax=5": /did you mean .*batchCommandsMax/,
  "flood --workload money --payload 9": /have a fixed size/,
  "micro --sizes 9000": /8192/,
  "hopper --accounts 1": /accounts: must be a whole number from 2 /,
  frist: /did you mean `first`/,
  "all --only flood,latency --set nonsense": /write KEY=VALUE/,
};

for (const [line, reason] of Object.entries(refusals))
  test.serial(`bench ${line}`, async (t) => {
    const words = line.split(" ").map((word) => word.replace("@", `${folder}/`));
    const { code, stdout, stderr } = await runJunoHere(["bench", ...words]);
    t.regex(stderr, reason);
    t.is(code, 2);
    t.is(stdout, "");
    t.deepEqual(readdirSync(folder), Object.keys(files));
  });
