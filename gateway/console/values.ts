/** Values of contracts as people read them: members by name, times as dates, amounts with decimals, long hashes cut. */
import { type ComponentChild, type Context, createContext, h } from "preact";
import { useContext } from "preact/hooks";
import type { Shape } from "../../hopper/ir/ir.ts";
import { type JsonValue, memberOf } from "../../hopper/json/interface.ts";
import { keysNamed, nameOfPrincipal } from "../../hopper/json/member-names.ts";
import { showAmount } from "../../sdk/decimals.ts";
import type { Member } from "./api.ts";
import { amount, exactDuration, grouped, moment } from "./format.ts";
import { partsOf, type Typing, untyped } from "./typing.ts";

export const Members: Context<readonly Member[]> = createContext<readonly Member[]>([]);

/** Of a member or an organisation; undefined for any other value, such as an end user's key. */
export function nameOfKey(members: readonly Member[], principal: JsonValue): string | undefined {
  const naming = nameOfPrincipal(members, principal);
  return naming && `${naming.name}${naming.other ? ` (${naming.other})` : ""}`;
}

/** One line, with records' fields in their order and without labels. */
export function briefly(value: JsonValue, members: readonly Member[], typing: Typing = untyped): string {
  if (typeof value === "boolean") return String(value);
  if (typeof value === "string") return numberText(value, typing) ?? quotedIfNeeded(value, members, typing.shape);
  const organisation = nameOfKey(members, value);
  if (organisation !== undefined) return organisation;
  const parts = partsOf(value, typing).map((part) => briefly(part.value, members, part.typing));
  const kind = memberOf(value, "$") ?? "";
  if (kind === "Just" && typing.shape !== undefined && parts.length === 1 && parts[0] !== "Nothing")
    return parts.join();
  return Array.isArray(value) ? `[${parts.join(", ")}]` : `${kind}(${parts.join(", ")})`;
}

function numberText(value: string, { shape, decimals }: Typing): string | undefined {
  if (!/^-?\d+$/.test(value)) return undefined;
  if (shape?.of === "Time") return moment(Number(value));
  if (shape?.of === "Duration") return exactDuration(BigInt(value));
  if (shape?.of !== "Int" || decimals === undefined) return undefined;
  return decimals === null ? `${value} smallest units` : showAmount(BigInt(value), decimals);
}

function quotedIfNeeded(value: string, members: readonly Member[], shape: Shape | undefined): string {
  const isHash = /^(key:|0x)[\da-f]{16,}$/.test(value);
  if (isHash && shape?.of !== "Text") return nameOfKey(members, value) ?? `${value.slice(0, 12)}…`;
  // A stranger's text must not pass for several values, or for a member.
  const isName = members.some(({ name }) => name === value.trim()) || keysNamed(members, value.trim()).ok;
  const isPlain = /^[^,()[\]"…\p{C}]+$/u.test(value) && !isName;
  return isPlain && !isHash ? value : JSON.stringify(value);
}

export function isNumeric(shape: Shape | undefined): boolean {
  return shape?.of === "Int" || shape?.of === "Nat" || shape?.of === "Rat";
}

type Props = { readonly value: JsonValue | undefined; readonly typing?: Typing; readonly isBrief?: boolean };

/** Its title has the value as programs get it. A stranger's text cannot turn the line around. */
export function Value({ value, typing = untyped, isBrief = false }: Props): ComponentChild {
  const members = useContext(Members);
  if (value === undefined) return null;
  const own = typeof value === "string" && !isBrief ? cellText(value, typing) : undefined;
  const title = typeof value === "string" ? value : JSON.stringify(value);
  const text = own ?? briefly(value, members, typing);
  return h("bdi", { title, class: /^\d{4}-\d\d-\d\d$/.test(text) ? "day" : undefined }, text);
}

/** A value that stands alone needs no quotes, and may have commas. */
function cellText(value: string, typing: Typing): string | undefined {
  if (typing.shape?.of === "Text") return value;
  if (!isNumeric(typing.shape)) return undefined;
  return value.includes("%") ? amount(value) : grouped(numberText(value, typing) ?? value);
}

type DifferenceProps = {
  readonly before: JsonValue | null;
  readonly after: JsonValue | null;
  readonly typing?: Typing;
};

/** Of two records of one kind, only the fields that differ. */
export function Difference({ before, after, typing = untyped }: DifferenceProps): ComponentChild {
  if (after === null) return "removed";
  const kind = memberOf(after, "$");
  if (before === null || kind === undefined || kind !== memberOf(before, "$"))
    return arrow(before ?? undefined, after, typing);
  return partsOf(after, typing)
    .filter(({ name, value }) => JSON.stringify(value) !== JSON.stringify(memberOf(before, name)))
    .map((part, i) => [
      i === 0 ? "" : ", ",
      part.name,
      " ",
      arrow(memberOf(before, part.name), part.value, part.typing),
    ]);
}

function arrow(from: JsonValue | undefined, to: JsonValue, typing: Typing): ComponentChild {
  return [
    from === undefined ? null : [h("i", null, h(Value, { value: from, typing, isBrief: true })), " → "],
    h("b", null, h(Value, { value: to, typing, isBrief: true })),
  ];
}

/** `module.name(arguments)`, of a call or an event. */
export function callText(name: string, args: JsonValue, members: readonly Member[], typing?: Typing): string {
  return `${name}${briefly(args, members, typing)}`;
}
