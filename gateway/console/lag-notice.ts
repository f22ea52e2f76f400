/** Says that the page's entries and balances may be old, and why. */
import { type ComponentChild, h } from "preact";
import type { OwnGateway } from "./cluster-view.ts";
import { count } from "./format.ts";

/** Continues "This gateway"; undefined while its copy of the ledger is current. */
export function lagOf(gateway: OwnGateway | undefined): string | undefined {
  const { doubt, behind = 0 } = gateway ?? {};
  return (
    doubt ?? (behind > 0 ? `is ${count(behind)} ${behind === 1 ? "entry" : "entries"} behind the cluster` : undefined)
  );
}

export function LagNotice({ gateway }: { readonly gateway: OwnGateway | undefined }): ComponentChild {
  const lag = lagOf(gateway);
  if (lag === undefined) return null;
  return h(
    "p",
    { class: "lag" },
    h("strong", null, `This gateway ${lag}.`),
    " The entries and balances below come from its copy of the log, and may be out of date.",
  );
}
