import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { ExecutionContext } from "ava";
import { showOutcome } from "../../client/shown-outcome.ts";
import { createNodeStateMachine } from "../../cluster/replica/node-state-machine.ts";
import { readGenesisFile } from "../../config/files/genesis-file.ts";
import { audit } from "../../ledger/audit/audit.ts";
import { loadEngine } from "../../pools/engine.ts";
import { configurationOf } from "../../wire/configuration.ts";
import { accepted } from "../cluster/reason-of.ts";

/** Replays node0's log, and compares it with the outcomes in `entries.json` and the hashes in `expected.json`. */
export async function checkReplay(dir: string, t: ExecutionContext): Promise<void> {
  const at = (name: string) => join(dir, name);
  const { commitIndex, logHash, stateHash } = JSON.parse(readFileSync(at("expected.json"), "utf8"));
  const { entries } = JSON.parse(readFileSync(at("entries.json"), "utf8"));
  const { genesis, clusterId } = accepted(readGenesisFile(at("genesis.json")));
  const machine = createNodeStateMachine(clusterId, configurationOf(genesis));
  const { verify } = await loadEngine("simd");
  const report = audit({
    file: at("node0/data/ledger.sqlite"),
    genesis,
    verify,
    onCommitted: ({ payload, client, index }) => {
      const entry = entries[index - 1];
      if (entry?.repeat) return;
      const { ok, text, diff: changes } = showOutcome(machine.apply(payload, client, index));
      if (entry !== undefined) t.like(entry, { index, ok, text, changes });
    },
  });
  t.like(report, { ok: true, commitIndex, head: logHash });
  t.is(Buffer.from(machine.stateHash()).toString("hex"), stateHash);
}
