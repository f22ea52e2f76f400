/** Verbs that apply entries have the stack for the deepest types of rules 1 and 2. */
import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import test from "ava";

const entry = fileURLToPath(new URL("../../cli/juno.ts", import.meta.url));
/** Prints how deep calls can be nested when the program ends. */
const probe = `process.on("exit", () => {
  let depth = 0;
  const deeper = () => { depth++; deeper(); };
  try { deeper(); } catch { console.error("depth " + depth); }
});`;

async function depthOf(verb: string): Promise<number> {
  const args = ["--import", `data:text/javascript,${encodeURIComponent(probe)}`, entry, verb, "--help"];
  const { stderr } = await promisify(execFile)(process.execPath, args);
  return Number(/depth (\d+)/.exec(stderr)?.[1]);
}

test("an audit has several times the stack of a verb that applies no entries", async (t) => {
  t.true((await depthOf("audit")) > 5 * (await depthOf("status")));
});
