/** Asks for the token of a gateway that needs one. */
import { type ComponentChild, h } from "preact";
import { useState } from "preact/hooks";

type Props = {
  /** The gateway's own words, which say where to get a token. */
  readonly refusal: string;
  readonly wasWrong: boolean;
  readonly onToken: (token: string) => void;
};

export function TokenForm({ refusal, wasWrong, onToken }: Props): ComponentChild {
  const [token, setToken] = useState("");
  return h(
    "form",
    {
      class: "panel token",
      onSubmit: (event: Event) => {
        event.preventDefault();
        onToken(token.trim());
      },
    },
    h("h1", null, "Juno"),
    h("p", null, `${refusal.charAt(0).toUpperCase()}${refusal.slice(1)}.`),
    wasWrong ? h("p", { class: "said said-bad", role: "alert" }, "That token is not the right one.") : null,
    h("label", { for: "token" }, "Token"),
    h("input", {
      id: "token",
      type: "password",
      autocomplete: "current-password",
      value: token,
      onInput: (event: Event) => setToken((event.currentTarget as HTMLInputElement).value),
    }),
    h("button", { class: "primary", disabled: token.trim() === "" }, "Open the console"),
  );
}
