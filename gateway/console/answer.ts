/** The answer to a call or a query, with its events and its receipt. */
import { type ComponentChild, h } from "preact";
import { useContext, useState } from "preact/hooks";
import type { QueryResult, Result } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { messageOf } from "./format.ts";
import { entryLink, isolated } from "./parts.ts";
import { useLoaded } from "./polling.ts";
import { modulesOf, type Typing, typedEvents } from "./typing.ts";
import { callText, Members, Value } from "./values.ts";

export type Answer =
  | { readonly kind: "waiting" | "good" | "bad" | "warning"; readonly text: ComponentChild }
  | { readonly kind: "result"; readonly result: QueryResult & Pick<Result, "events">; readonly note?: string };

export const waiting: Answer = { kind: "waiting", text: "Waiting until enough validators agree…" };

export function failureOf(error: unknown): Answer {
  return { kind: "bad", text: messageOf(error) };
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
  const result = answer?.kind === "result" ? answer.result : undefined;
  const { value: types } = useLoaded(() => api.types(result === undefined ? [] : modulesOf([result])), [api, result]);
  if (answer?.kind !== "result") return h("output", { class: `said said-${answer?.kind}` }, answer?.text);
  const { ok, index, text, value, events = [], receipt } = answer.result;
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
    answer.note,
    h("strong", null, ok ? shown : `Refused: ${text}`),
    [" at index ", entryLink(index), ". "],
    receipt ? h("a", { href, download: `receipt-${index}.json` }, "Save the receipt") : null,
    types &&
      typedEvents(types, events).map((one) =>
        h("code", { class: "event" }, callText(one.name, one.value, members, one.typing)),
      ),
  );
}
