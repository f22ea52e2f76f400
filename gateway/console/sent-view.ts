/** Shows what has become of a command, in the same way below its form and among the open commands. */
import { type ComponentChild, h } from "preact";
import { type Result, StillPending } from "../../sdk/index.ts";
import { type Answer, Answered, failureOf, waiting } from "./answer.ts";
import type { Api } from "./api.ts";
import { count, latency, readable, refusalOf } from "./format.ts";
import { isCall } from "./open-commands.ts";
import { NoAnswer } from "./page-gateway.ts";
import { useLoaded } from "./polling.ts";
import type { Typing } from "./typing.ts";
import type { IntentForm, Sent } from "./use-intent.ts";

/** `typing` is that of a call's result. */
type Props = { readonly api: Api; readonly sent: Sent | undefined; readonly typing?: Typing };

export function SentView({ api, sent, typing }: Props): ComponentChild {
  return h(Answered, { api, answer: sent && answerOf(api, sent), ...(typing && { typing }) });
}

export function repeatButton({ repeat }: IntentForm): ComponentChild {
  return repeat && h("button", { type: "button", class: "repeat", onClick: repeat }, "Repeat it");
}

function answerOf(api: Api, { intent, progress }: Sent): Answer {
  switch (progress.kind) {
    case "waiting":
      return waiting;
    case "forgotten":
      return { kind: "warning", text: "Forgotten. The command may have taken effect, or still do so: see the log." };
    case "failed":
      return progress.error instanceof StillPending ? pendingOf(progress.error) : failureOf(progress.error);
    case "result": {
      const { result, ms, isEarlier } = progress;
      const note = isEarlier ? "This is the result of your earlier command, which was not repeated: " : "";
      if (isCall(intent.command)) return { kind: "result", result, note };
      if (result.ok) return { kind: "good", text: [note, demoResult(result, ms)] };
      return { kind: "bad", text: [note, h(DemoRefusal, { api, result })] };
    }
  }
}

function pendingOf({ cause }: StillPending): Answer {
  const reason = cause instanceof NoAnswer ? cause.message : "No agreement yet.";
  const text = `${reason} The command may still take effect: send it again in this browser to learn its result. It takes effect once.`;
  return { kind: "warning", text };
}

function demoResult({ index, text, nodes }: Result, ms: number): ComponentChild {
  const [first = ""] = text.split("\n");
  // The list of all accounts begins with an empty line.
  const isList = first === "";
  const ids = nodes.toSorted((a, b) => a - b).join(" and ");
  const agreed = nodes.length === 1 ? `node ${ids} agrees` : `nodes ${ids} agree`;
  return [
    h("strong", null, isList ? "Done" : readable(first)),
    ` at index ${count(index)} after ${latency(ms)}, ${agreed}`,
    isList && h("pre", { tabIndex: 0, "aria-label": "Result" }, readable(text.trim())),
  ];
}

function DemoRefusal({ api, result }: { readonly api: Api; readonly result: Result }): ComponentChild {
  const { value: existing } = useLoaded(
    async () => (await api.ledger.accounts()).map(({ name }) => name),
    [api, result],
  );
  return `Refused: ${refusalOf(result.text, existing)}`;
}
