/** The answer to a call or a query, with its events and its receipt. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import { GatewayError, type QueryResult, StillPending } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { messageOf } from "./format.ts";
import type { Sent } from "./open-commands.ts";
import { entryLink, isolated } from "./parts.ts";
import { useLoaded } from "./polling.ts";
import { modulesOf, type Typing, typedEvents } from "./typing.ts";
import { callText, Members, Value } from "./values.ts";

export type Notice = { readonly kind: "waiting" | "bad" | "warning"; readonly text: string };
type Answer =
  Notice | { readonly kind: "result"; readonly result: QueryResult & Partial<Pick<Sent, "events" | "isEarlier">> };

export const waiting: Notice = { kind: "waiting", text: "Waiting until enough validators agree…" };

export const earlierNote = "This is the result of your earlier command, which was not repeated: ";

export function failureOf(error: unknown): Notice {
  if (error instanceof StillPending) {
    const text =
      "No agreement yet. The command may still take effect: send it again in this browser to learn its result. It takes effect once.";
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
      (error: unknown) => setAnswer(failureOf(error)),
    );
  };
  return { answer, ask };
}

/** A query has no `typing`. */
type Props = { readonly api: Api; readonly answer: Answer | undefined; readonly typing?: Typing };

export function Answered({ api, answer, typing }: Props): ComponentChild {
  const members = useContext(Members);
  const { value: types } = useLoaded(
    () => api.types(answer?.kind === "result" ? modulesOf([answer.result]) : []),
    [api, answer],
  );
  if (answer?.kind !== "result") return h("output", { class: `said said-${answer?.kind}` }, answer?.text);
  const { ok, index, text, value, events = [], receipt, isEarlier } = answer.result;
  // Without a type, only the text tells a time from a number.
  const hasTime = typing === undefined && /\d{4}-\d\d-\d\dT\d\d:/.test(text);
  const shown = text.startsWith("() for")
    ? "Done"
    : hasTime
      ? isolated(text)
      : h(Value, { value, ...(typing && { typing }) });
  const href = `data:application/json,${encodeURIComponent(JSON.stringify(receipt))}`;
  return h(
    "output",
    { class: `said said-${ok ? "good" : "bad"}` },
    isEarlier && earlierNote,
    h("strong", null, ok ? shown : `Refused: ${text}`),
    [" at index ", entryLink(index), ". "],
    receipt ? h("a", { href, download: `receipt-${index}.json` }, "Save the receipt") : null,
    types &&
      typedEvents(types, events).map((one) =>
        h("code", { class: "event" }, callText(one.name, one.value, members, one.typing)),
      ),
  );
}
