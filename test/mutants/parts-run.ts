/** The fixed run for the rules of parts and of full links: the cases of the receiver, the sender, the core and the client. */
import { bulkCases } from "../actors/bulk-cases.ts";
import { partsCases } from "../actors/parts-cases.ts";
import { repeatCases } from "../client/repeat-cases.ts";
import { fullLinkCases } from "../consensus/full-link-cases.ts";
import { routeCases } from "../consensus/parts-cases.ts";

/** What breaks; undefined if nothing does. */
export function runParts(): { readonly invariant: string; readonly message: string } | undefined {
  for (const [title, run] of Object.entries({
    ...routeCases,
    ...partsCases,
    ...fullLinkCases,
    ...bulkCases,
    ...repeatCases,
  })) {
    try {
      run();
    } catch {
      return { invariant: "Parts", message: title };
    }
  }
  return undefined;
}
