/** The answer to a call or a query, with its events and its receipt. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import { GatewayError, type QueryResult, Refused, type Result, StillPending } from "../../sdk/index.ts";
import { count, messageOf, refusalOf } from "./format.ts";
import { callText, Members, Value } from "./values.ts";

export type Notice = { readonly kind: "waiting" | "bad" | "warning"; readonly text: string };
type Answer = Notice | { readonly kind: "result"; readonly result: QueryResult & Pick<Result, "events"> };

export const waiting: Notice = { kind: "waiting", text: "Waiting until enough validators agree…" };

export function failureOf(error: unknown): Notice {
  if (error instanceof Refused) return { kind: "bad", text: `Refused: ${refusalOf(error.result.text)}` };
  if (error instanceof StillPending) {
    const text =
      "No agreement yet. The command may still take effect: send it again on this page to learn its result. It takes effect once.";
    return { kind: "warning", text };
  }
  const isNever = error instanceof GatewayError && error.effect === "never";
  return { kind: "bad", text: `${isNever ? "Not sent: " : ""}${messageOf(error)}` };
}

export function useAnswer(): {
  readonly answer: Answer | undefined;
  readonly ask: (request: () => Promise<QueryResult>) => void;
} {
  const [answer, setAnswer] = useState<Answer>();
  const ask = (request: () => Promise<QueryResult>): void => {
    setAnswer(waiting);
    request().then(
      (result) => setAnswer({ kind: "result", result }),
      (error: unknown) =>
        setAnswer(error instanceof Refused ? { kind: "result", result: error.result } : failureOf(error)),
    );
  };
  return { answer, ask };
}

export function Answered({ answer }: { readonly answer: Answer | undefined }): ComponentChild {
  const members = useContext(Members);
  if (answer?.kind !== "result") return h("output", { class: `said said-${answer?.kind}` }, answer?.text);
  const { ok, index, text, value, events = [], receipt } = answer.result;
  const shown = text.startsWith("() for") ? "Done" : h(Value, { value });
  const href = `data:application/json,${encodeURIComponent(JSON.stringify(receipt))}`;
  return h(
    "output",
    { class: `said said-${ok ? "good" : "bad"}` },
    h("strong", null, ok ? shown : `Refused: ${text}`),
    ` at index ${count(index)}. `,
    receipt ? h("a", { href, download: `receipt-${index}.json` }, "Save the receipt") : null,
    events.map(({ module, name, fields }) =>
      h("code", { class: "event" }, callText(`${module}.${name}`, fields, members)),
    ),
  );
}
