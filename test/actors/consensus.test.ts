import test from "ava";
import { type Io, type Mail, receive, releaseHeld, type State, start } from "../../actors/consensus.ts";
import type { Post } from "../../actors/mailbox.ts";
import { createRequestWindow, mark } from "../../consensus/request-window.ts";
import { nothingMore } from "../../consensus/state.ts";
import { lastHash } from "../../consensus/tail.ts";
import type { ClientId, LogIndex, NodeId, RequestId, Term } from "../../wire/types.ts";
import { append, certificate, commands, config, none, proof } from "../consensus/bench.ts";

const io: Io = {
  note: () => undefined,
  forgotten: (what) => {
    throw new Error(`forgotten: ${what.text}`);
  },
};

/** A follower of node 1 in term 1 that has accepted one entry for each request. */
function follower(...requests: number[]): State {
  const state = start({ core: config, durable: none }, io);
  receive(state, append(state.core, 1, 1, [], { proof: proof(1, 1) }));
  for (const request of requests) receive(state, append(state.core, 1, 1, [request]));
  return state;
}

/** The mail to the log, given by the parts of each write. */
function logged(posts: readonly Post[]): string[] {
  return posts.flatMap(({ to, mail }) => {
    if (to !== "log") return [];
    return [mail.kind === "write" ? Object.keys(mail.write).join("+") : mail.kind];
  });
}

const tick: Mail = { kind: "tick" };
const committed = (state: State): Mail => ({
  kind: "committed",
  certificate: certificate(1, 1, lastHash(state.core.tail)),
});

test("a commit certificate is written together with another write two ticks later, before it", (t) => {
  const state = follower(1);
  const posts = receive(state, committed(state));
  t.deepEqual(logged(posts), []);
  t.deepEqual(
    posts.map(({ to, mail }) => `${mail.kind} to ${to}`),
    ["apply to applier", "committedUpTo to commit-tracker", "committedUpTo to receiver"],
    "nothing else waits",
  );
  t.deepEqual(logged(receive(state, append(state.core, 1, 1, [2]))), ["append+acknowledged"]);
  for (let i = 0; i < 2; i++) t.deepEqual(logged(receive(state, tick)), []);
  t.deepEqual(logged(receive(state, append(state.core, 1, 1, [3]))), ["commit", "append+acknowledged"]);
  t.deepEqual(releaseHeld(state), []);
});

test("a commit certificate waits at most five ticks for another write", (t) => {
  const state = follower(1);
  receive(state, committed(state));
  const ticks = Array.from({ length: 6 }, () => logged(receive(state, tick)).join());
  t.deepEqual(ticks, ["", "", "", "", "commit", ""]);
});

test("a commit certificate does not wait if a client of the reader asks for its entries, before or after the commit", (t) => {
  const awaited: Mail = { kind: "awaited", index: 1 };
  const late = follower(1);
  receive(late, committed(late));
  t.deepEqual(logged(receive(late, awaited)), ["commit"]);

  const early = follower(1);
  t.deepEqual(logged(receive(early, awaited)), []);
  t.deepEqual(logged(receive(early, committed(early))), ["commit"]);

  for (const state of [late, early]) {
    receive(state, append(state.core, 1, 1, [2]));
    const certified = certificate(1, 2, lastHash(state.core.tail));
    t.deepEqual(logged(receive(state, { kind: "committed", certificate: certified })), [], "nobody waits for this one");
  }
});

/** Appends and commits the entry at `index`; returns what is written for its certificate. */
function commitNext(state: State, index: number): string[] {
  receive(state, append(state.core, 1, 1, [index]));
  return logged(receive(state, { kind: "committed", certificate: certificate(1, index, lastHash(state.core.tail)) }));
}

test("the certificate of an awaited entry does not wait, even if an earlier one comes first", (t) => {
  const state = follower(1);
  receive(state, { kind: "awaited", index: 2 });
  t.deepEqual(logged(receive(state, committed(state))), ["commit"]);
  t.deepEqual([commitNext(state, 2), commitNext(state, 3)], [["commit"], []]);
});

test("a request for a written entry releases no certificate, and one for a distant entry only the next", (t) => {
  const state = follower();
  receive(state, { kind: "awaited", index: Number.MAX_SAFE_INTEGER });
  t.deepEqual([commitNext(state, 1), commitNext(state, 2)], [["commit"], []]);
  t.deepEqual(logged(receive(state, { kind: "awaited", index: 1 })), []);
});

test("the log gets committed entries before the request to serve them", (t) => {
  const state = follower(1);
  receive(state, committed(state));
  const posts = receive(state, {
    kind: "syncRequest",
    value: { node: 3 as NodeId, fromIndex: 1 as LogIndex, want: undefined },
  });
  t.deepEqual(logged(posts), ["commit", "serve"]);
});

test("a node that stops writes the certificates it held back", (t) => {
  const state = follower(1);
  receive(state, committed(state));
  t.deepEqual(logged(releaseHeld(state)), ["commit"]);
  t.deepEqual(releaseHeld(state), []);
});

test("a node stops if peers show that it signed something that its store does not have", (t) => {
  const state = start({ core: { ...config, self: 1 as NodeId }, durable: none }, io);
  const shown = append(state.core, 3, 2, [], { proof: proof(3, 2) });
  t.throws(() => receive(state, shown), { message: "forgotten: its vote for node 2 in term 3" });
});

test("a repeated command from before the checkpoint at the start does not count as waiting work", (t) => {
  const window = createRequestWindow();
  mark(window, 5 as RequestId);
  const state = follower();
  receive(state, { kind: "restored", clients: [[7 as ClientId, window]] });
  const [old, next] = [5, 6].map((request) => {
    const posts = receive(state, { kind: "commands", entries: commands([request]) });
    return posts.map(({ to, mail }) => `${mail.kind} to ${to}`);
  });
  t.true(old?.includes("repeat to applier"));
  t.false(next?.includes("repeat to applier"));
  t.is(state.core.pool.waitingCount, 1);
});

test("a node that starts in an abstention warns once, and says when it votes again", (t) => {
  const lines: string[] = [];
  const note: Io["note"] = (level, text) => void (/vote/.test(text) && lines.push(`${level}: ${text}`));
  const term = 1 as Term;
  const durable = { ...none, term, acknowledged: { term, index: nothingMore } };
  const state = start({ core: config, durable }, { ...io, note });
  for (const mail of [tick, tick]) receive(state, mail);
  t.regex(lines.splice(0).join("\n"), /^warn: this node does not vote in term 1, .*restart the leader.*$/);
  for (const mail of [append(state.core, 2, 2, [], { proof: proof(2, 2) }), tick]) receive(state, mail);
  t.deepEqual(lines, ["info: this node votes again"]);
});
