/** Checks what a bookkeeper was told, by the rules of `std/books` in TypeScript. Every posting of a run is balanced and signed. */
import type { Of } from "../observations.ts";
import type { Posting } from "./audited-log.ts";
import type { Checking } from "./check.ts";
import { beyondLog, differs, type Flaw } from "./compare.ts";
import type { Truth } from "./replay.ts";

/** The first posting of each reference up to this entry, by reference. */
function postingsAt({ log }: Truth, last: number): Map<string, Posting & { readonly index: number }> {
  const first = new Map<string, Posting & { readonly index: number }>();
  for (const { index, posting } of log.slice(0, last))
    if (posting !== undefined && !first.has(posting.ref)) first.set(posting.ref, { ...posting, index });
  return first;
}

export function checkPosted({ truth }: Checking, { ref, index, fault }: Of<"posted">): Flaw {
  const { posting } = truth.log[index - 1] ?? {};
  if (posting?.ref !== ref) return `entry ${index} is not the posting ${ref}`;
  const { index: firstIndex, ...first } = postingsAt(truth, index).get(ref) ?? { index };
  const ofRepeat = differs("", first, posting) === undefined ? "AlreadyPosted" : "ReferenceTaken";
  return differs(`the fault of the posting at ${index}`, fault, firstIndex === index ? "" : ofRepeat);
}

export function checkStatement({ truth }: Checking, told: Of<"statement">): Flaw {
  const { account, from, to, index, atLeast, opening, lines, closing } = told;
  if (index < atLeast) return `the statement is of index ${index}, but has to include ${atLeast}`;
  let balance = 0;
  const all = [...postingsAt(truth, index).values()]
    .sort((a, b) => a.day.localeCompare(b.day) || a.index - b.index)
    .flatMap(({ legs, ...posting }) =>
      legs.flatMap(([name, amount]) => {
        if (name !== account) return [];
        balance += amount;
        const others = legs.flatMap(([other]) => (other === account ? [] : other));
        return { ...posting, others, amount: `${amount}`, balance: `${balance}` };
      }),
    );
  const right = {
    opening: all.findLast(({ day }) => day < from)?.balance ?? "0",
    lines: all.filter(({ day }) => from <= day && day <= to),
    closing: all.findLast(({ day }) => day <= to)?.balance ?? "0",
  };
  return (
    beyondLog(truth, index) ?? differs(`the statement of ${account} at ${index}`, { opening, lines, closing }, right)
  );
}
