/** Values of contracts as people read them: members by name, records without labels, long hashes cut. */
import { type ComponentChild, type Context, createContext, h } from "preact";
import { useContext } from "preact/hooks";
import type { Shape } from "../../hopper/ir/ir.ts";
import { type JsonValue, memberOf } from "../../hopper/json/interface.ts";
import type { Member } from "./api.ts";
import { amount } from "./format.ts";

export const Members: Context<readonly Member[]> = createContext<readonly Member[]>([]);

/** Undefined for an end user's key. */
export function nameOfKey(members: readonly Member[], key: string): string | undefined {
  const member = members.find(({ principal, former }) => principal === key || former.includes(key));
  return member === undefined || member.principal === key ? member?.name : `${member.name} (former key)`;
}

export function briefly(value: JsonValue, members: readonly Member[]): string {
  if (typeof value === "boolean") return String(value);
  if (typeof value === "string") {
    if (/^(key:|0x)[\da-f]{16,}$/.test(value)) return nameOfKey(members, value) ?? `${value.slice(0, 12)}…`;
    // A stranger's text must not pass for several values, or for a member.
    const isPlain = /^[^,()[\]"…\p{C}]+$/u.test(value) && !members.some(({ name }) => name === value.trim());
    return isPlain ? value : JSON.stringify(value);
  }
  const parts = Object.entries(value).flatMap(([name, part]) => (name === "$" ? [] : briefly(part, members)));
  return Array.isArray(value) ? `[${parts.join(", ")}]` : `${memberOf(value, "$") ?? ""}(${parts.join(", ")})`;
}

export function isNumeric(shape: Shape | undefined): boolean {
  return shape?.of === "Int" || shape?.of === "Nat" || shape?.of === "Rat";
}

type Props = { readonly value: JsonValue | undefined; readonly shape?: Shape };

/** Its title has the whole value. A stranger's text cannot turn the line around. */
export function Value({ value, shape }: Props): ComponentChild {
  const members = useContext(Members);
  if (value === undefined) return null;
  const text = (typeof value === "string" ? scalarText(value, shape) : undefined) ?? briefly(value, members);
  return h("bdi", { title: typeof value === "string" ? value : JSON.stringify(value) }, text);
}

function scalarText(value: string, shape: Shape | undefined): string | undefined {
  if (isNumeric(shape)) return amount(value.includes("%") ? value : `${value}%1`);
  if (shape?.of === "Time") return new Date(Number(value)).toJSON()?.replace(".000Z", "Z");
  return shape?.of === "Text" ? value : undefined;
}

/** Of two records of one kind, only the fields that differ. */
export function Difference({
  before,
  after,
}: {
  readonly before: JsonValue | null;
  readonly after: JsonValue | null;
}): ComponentChild {
  if (after === null) return "removed";
  const arrow = (from: JsonValue | undefined, to: JsonValue): ComponentChild => [
    from === undefined ? null : [h("i", null, h(Value, { value: from })), " → "],
    h("b", null, h(Value, { value: to })),
  ];
  const kind = memberOf(after, "$");
  if (before === null || kind === undefined || kind !== memberOf(before, "$")) return arrow(before ?? undefined, after);
  return Object.entries(after)
    .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(memberOf(before, name)))
    .map(([name, value], i) => [i === 0 ? "" : ", ", name, " ", arrow(memberOf(before, name), value)]);
}

/** `module.name(arguments)`, of a call or an event. */
export function callText(name: string, args: JsonValue, members: readonly Member[]): string {
  return `${name}${briefly(args, members)}`;
}
