/** The fixed run for the rules of parts: the cases of the receiver and of the leader. */
import { partsCases } from "../actors/parts-cases.ts";
import { routeCases } from "../consensus/parts-cases.ts";

/** What breaks; undefined if nothing does. */
export function runParts(): { readonly invariant: string; readonly message: string } | undefined {
  for (const [title, run] of Object.entries({ ...routeCases, ...partsCases })) {
    try {
      run();
    } catch {
      return { invariant: "Parts", message: title };
    }
  }
  return undefined;
}
