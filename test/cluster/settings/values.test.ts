/** Checks of single values: schemas, addresses, TLS, and advice for misspelt names. */
import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { inspect } from "node:util";
import test, { type ExecutionContext } from "ava";
import { didYouMean } from "../../../config/settings/closest-word.ts";
import { matchesSchema, type Schema } from "../../../config/settings/matches-schema.ts";
import { readTls } from "../../../config/settings/tls-setting.ts";
import { contradictoryTargets, dialUrl, flawOfTls, listenUrl } from "../../../config/settings/url-setting.ts";
import { accepted, reasonOf } from "../reason-of.ts";
import { temporaryFolder } from "../temporary-folder.ts";

// Each keyword of a schema accepts and refuses.

const ab: Schema = { type: "object", properties: { a: { type: "number" }, b: { type: "string" } }, required: ["a"] };
const table: readonly (readonly [schema: Schema, accepted: readonly unknown[], refused: readonly unknown[]])[] = [
  [{ type: "integer", minimum: 1, maximum: 3 }, [1, 3], [0, 4, 1.5, "1", 1n, Number.NaN, null]],
  [{ type: "number" }, [-1.5], [Number.NaN, Number.POSITIVE_INFINITY, "1"]],
  [{ type: "boolean" }, [true, false], [0, "true", undefined]],
  [{ type: "string", minLength: 1, pattern: "^[a-z]*$" }, ["a"], ["", "A", "a\n", 1]],
  [{ const: 1 }, [1], [2, "1", undefined]],
  [{ enum: ["a", "b"] }, ["b"], ["c", undefined]],
  [{ anyOf: [{ type: "number" }, { type: "null" }] }, [1, null], ["", undefined, {}]],
  [{ type: "array", items: { type: "number" }, minItems: 1, maxItems: 2 }, [[1], [1, 2]], [[], [1, 2, 3], ["1"], {}]],
  [ab, [{ a: 1 }, { a: 1, b: "", c: [] }], [{}, { a: "1" }, { a: 1, b: 2 }, [], null]],
  [{ ...ab, additionalProperties: false, minProperties: 2 }, [{ a: 1, b: "" }], [{ a: 1 }, { a: 1, toString: 2 }]],
  [{ type: "object", additionalProperties: { type: "number" } }, [{}, { x: 1 }], [{ x: 1, y: "2" }]],
];

for (const [schema, accepted, refused] of table) {
  test(JSON.stringify(schema), (t) => {
    for (const value of accepted) t.true(matchesSchema(schema, value), inspect(value));
    for (const value of refused) t.false(matchesSchema(schema, value), inspect(value));
  });
}

const keys = ["tickMs", "heartbeatMs", "electionTimeoutMs", "key", "ca"];

const meant: readonly (readonly [string, string, string])[] = [
  ["a letter too many", "heartbeatsMs", "heartbeatMs"],
  ["a letter left out", "heartbeatM", "heartbeatMs"],
  ["a letter changed", "tickNs", "tickMs"],
  ["another case", "HEARTBEATMS", "heartbeatMs"],
  ["a third of a long word", "electionTimeout", "electionTimeoutMs"],
  ["two letters of a short word", "kay", "key"],
];

for (const [what, word, closest] of meant) {
  test(`${what}: the closest is offered`, (t) => t.is(didYouMean(word, keys), `did you mean "${closest}"?`));
}

test("where none is close, all are named", (t) => {
  t.is(didYouMean("colour", keys), "the choices are tickMs, heartbeatMs, electionTimeoutMs, key, ca");
  t.is(didYouMean("", ["tickMs"]), "the choices are tickMs");
});

test("two changes are close for a word of any length, three only for one of nine letters", (t) => {
  t.is(didYouMean("abcd", ["abxy"]), 'did you mean "abxy"?');
  t.is(didYouMean("abcde", ["abxyz"]), "the choices are abxyz");
  t.is(didYouMean("abcdefghi", ["abcdefxyz"]), 'did you mean "abcdefxyz"?');
});

function files(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const paths = { cert: join(folder, "cert.pem"), key: join(folder, "key.pem"), ca: join(folder, "ca.pem") };
  for (const [name, path] of Object.entries(paths)) writeFileSync(path, `the ${name}`, { mode: 0o600 });
  return paths;
}

test("the three files are read, each in its place", (t) => {
  t.like(accepted(readTls(files(t))), { cert: "the cert", key: "the key", ca: "the ca" });
});

test("a key that others can read is refused; certificates are for everybody", (t) => {
  const paths = files(t);
  for (const path of [paths.cert, paths.ca]) chmodSync(path, 0o644);
  t.true(readTls(paths).ok);
  chmodSync(paths.key, 0o640);
  t.is(
    reasonOf(readTls(paths)),
    `${paths.key}: other users can read this secret (mode 640); run: chmod 600 ${paths.key}`,
  );
});

for (const name of ["cert", "ca", "key"] as const) {
  test(`a missing ${name} is named with its path`, (t) => {
    const paths = files(t);
    const reason = reasonOf(readTls({ ...paths, [name]: `${paths[name]}.not` }));
    t.true(reason.includes(`${paths[name]}.not: there is no such file or folder; correct the path`), reason);
  });
}

for (const name of ["cert", "ca"] as const) {
  test(`a folder for the ${name} is named`, (t) => {
    const paths = files(t);
    const folder = temporaryFolder(t);
    t.is(reasonOf(readTls({ ...paths, [name]: folder })), `[tls]: ${folder}: it is a folder; correct the path`);
  });
}

const listen = (url: string) => listenUrl("", "").check?.(url);
const dial = (url: string) => dialUrl("", "").check?.(url);

test("a listener takes every address and port 0; whom to dial must be somebody", (t) => {
  for (const url of ["tcp://0.0.0.0:0", "tcp://[::]:0", "tls+tcp://host:1", "ipc:///a/b.sock"])
    t.is(listen(url), undefined, url);
  for (const url of ["tcp://host:1", "tcp://[::1]:65535", "tls+tcp://10.0.0.1:1", "ipc:///a/b.sock"])
    t.is(dial(url), undefined, url);
  t.is(dial("tcp://host:0"), "cannot connect to port 0; write the port it listens on");
  t.is(dial("tcp://0.0.0.0:1"), "cannot connect to 0.0.0.0; write the address of that machine");
  t.is(dial("tls+tcp://[::]:1"), "cannot connect to ::; write the address of that machine");
});

for (const url of [
  "",
  "host:1",
  "http://h:1",
  "tcp://h",
  "tcp://h:65536",
  "tcp://::1:5",
  "ipc://a",
  "ipc:///",
  "tcp://h:1/x",
]) {
  test(`"${url}" is no address, for either`, (t) => {
    t.regex(listen(url) ?? "", /\w/);
    t.is(dial(url), listen(url));
  });
}

test("links are encrypted exactly where there is [tls]; a socket file needs none", (t) => {
  t.is(flawOfTls("tcp://h:1", false), undefined);
  t.is(flawOfTls("tls+tcp://h:1", true), undefined);
  t.is(flawOfTls("ipc:///a", true), undefined);
  t.is(flawOfTls("ipc:///a", false), undefined);
  t.regex(flawOfTls("tls+tcp://h:1", false) ?? "", /add the section \[tls\]/);
  t.regex(flawOfTls("tcp://h:1", true) ?? "", /write tls\+tcp:\/\/ or remove \[tls\]/);
});

test("of two targets with one id or URL, the later one is named", (t) => {
  const targets = [
    { id: 1, url: "tcp://a:1" },
    { id: 2, url: "tcp://b:1" },
    { id: 1, url: "tcp://b:1" },
  ];
  t.deepEqual(
    contradictoryTargets("peer", targets, false).map(({ item, key }) => [item, key]),
    [
      [2, "id"],
      [2, "url"],
    ],
  );
  t.deepEqual(contradictoryTargets("peer", targets.slice(0, 2), false), []);
});
