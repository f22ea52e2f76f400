/** Which nodes a learner asks while the members change. */
import test from "ava";
import { logSources, nextSource, pause, sourcesOf } from "../../consensus/catch-up/log-sources.ts";
import type { NodeId } from "../../wire/types.ts";
import { validatorsOf } from "./bench.ts";

const removed = (...ids: number[]) =>
  ids.map((id) => ({ role: "node", id, publicKey: new Uint8Array(32), lastIndex: 7 }));

test("a removed node is asked until the log has reached its removal: it may be the only one that has the certificate", (t) => {
  const before = validatorsOf(2).configuration;
  const after = { ...validatorsOf(5, 6).configuration, retired: removed(2) };
  const known = [2, 3] as NodeId[];
  t.deepEqual([...logSources(after, before, known)].sort(), [2, 3, 5, 6]);
  t.deepEqual([...logSources(after, after, known)].sort(), [3, 5, 6]);
});

test("standbys are asked while no validator answers: they may be the only known nodes that are left", (t) => {
  const standbys = validatorsOf(4).configuration.validators;
  const reached = { ...validatorsOf(0, 1).configuration, standbys };
  const nodes = [...logSources(reached, reached, [])];
  t.deepEqual(nodes.sort(), [0, 1, 4]);
  const sources = sourcesOf(nodes, new Map());
  const ask = (): NodeId | undefined => {
    const node = nextSource(sources, 0, reached);
    const source = node === undefined ? undefined : sources.get(node);
    if (source !== undefined) source.spentMs += 10;
    return node;
  };
  t.deepEqual([ask(), ask(), ask()], [0, 1, 0] as NodeId[]);
  for (const node of [0, 1] as NodeId[]) {
    const source = sources.get(node);
    if (source !== undefined) pause(source, 0, "failed");
  }
  t.is(ask(), 4 as NodeId);
});
