/** The demo's accounts and their balances. */
import { type ComponentChild, h } from "preact";
import type { Account } from "../../sdk/index.ts";
import { amount } from "./format.ts";

export function Accounts({ accounts }: { readonly accounts: readonly Account[] }): ComponentChild {
  return h(
    "section",
    { class: "panel accounts", "aria-labelledby": "accounts-title" },
    h("h2", { id: "accounts-title" }, "Accounts of the demo"),
    accounts.length === 0
      ? h("p", { class: "empty" }, "None yet.")
      : h(
          "table",
          null,
          h("thead", null, h("tr", null, h("th", { scope: "col" }, "Name"), h("th", { scope: "col" }, "Balance"))),
          h(
            "tbody",
            null,
            accounts.map(({ name, balance }) =>
              h("tr", { key: name }, h("td", null, name), h("td", null, amount(balance))),
            ),
          ),
        ),
  );
}
