/**
 * A key-value store with compare-and-set, as an application for `juno up --application`.
 *
 *   set KEY VALUE             answers with the key's new version, which is the command's log index
 *   cas KEY VERSION VALUE     the same, but only if the key has this version; 0 means that it does not exist
 *   delete KEY
 *   get KEY                   a query, or a command: answers with { value, version, time } in JSON
 *
 * A key has no spaces. The value is the rest of the text.
 */
import { isUtf8 } from "node:buffer";

const decoder = new TextDecoder();
const textOf = (bytes) => (isUtf8(bytes) ? decoder.decode(bytes) : "");
const accept = (text) => ({ ok: true, text });
const refuse = (text) => ({ ok: false, text });

/** Even if JSON escapes each character, the answer to `get` stays below Juno's limit. */
const valueLengthMax = 16_000;

/** @type {import("juno-bft").CreateApplication} */
export function create(snapshot) {
  // A Map keeps the order of insertion, which is the same on every node.
  const rows = new Map(snapshot === undefined ? [] : JSON.parse(textOf(snapshot)));

  function get(key) {
    return rows.has(key) ? accept(JSON.stringify(rows.get(key))) : refuse("no such key");
  }

  function set(key, value, { index, time }) {
    if (value.length > valueLengthMax) return refuse(`a value has at most ${valueLengthMax} characters`);
    rows.set(key, { value, version: index, time });
    return accept(String(index));
  }

  function compareAndSet(key, rest, context) {
    const [, expected, value] = /^(\d+) (.*)$/s.exec(rest) ?? [];
    if (value === undefined) return refuse("expected cas KEY VERSION VALUE");
    const version = rows.get(key)?.version ?? 0;
    return version === Number(expected) ? set(key, value, context) : refuse(`conflict: the version is ${version}`);
  }

  return {
    apply(payload, context) {
      const [, verb, key, rest] = /^(\w+) (\S+)(?: (.*))?$/s.exec(textOf(payload)) ?? [];
      if (verb === "set" && rest !== undefined) return set(key, rest, context);
      if (verb === "cas" && rest !== undefined) return compareAndSet(key, rest, context);
      if (verb === "delete" && rest === undefined) return rows.delete(key) ? accept("deleted") : refuse("no such key");
      if (verb === "get" && rest === undefined) return get(key);
      return refuse("expected set KEY VALUE, cas KEY VERSION VALUE, delete KEY or get KEY");
    },
    query(question) {
      const [, key] = /^get (\S+)$/.exec(textOf(question)) ?? [];
      return key === undefined ? refuse("expected get KEY") : get(key);
    },
    snapshot: () => new TextEncoder().encode(JSON.stringify([...rows])),
  };
}
