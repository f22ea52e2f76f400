/** Sends thousands of transfers at once, to show what the cluster can do. */
import { type ComponentChild, h } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import type { Account } from "../../sdk/index.ts";
import { waiting } from "./answer.ts";
import type { Api } from "./api.ts";
import { count, latency, messageOf, plural } from "./format.ts";

/** The last one is the gateway's limit. It lasts long enough to kill a leader by hand. */
const sizes = [1000, 5000, 1_000_000] as const;
const funds = 100 * sizes[2];

type Progress = { readonly done: number; readonly count: number };
type Report = {
  readonly count: number;
  readonly seconds: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly failed: number;
  readonly firstFailure?: string;
};

/** The gateway's events during a flood: progress several times, then a report or a failure. */
export type FloodEvent = {
  readonly progress?: Progress;
  readonly report?: Report;
  readonly failure?: { readonly reason: string };
};

type State =
  | { readonly kind: "idle" | "preparing" }
  | { readonly kind: "running"; readonly progress: Progress }
  | { readonly kind: "stopped"; readonly done: number }
  | { readonly kind: "done"; readonly report: Report }
  | { readonly kind: "failed"; readonly text: string };

type Props = { readonly api: Api; readonly accounts: readonly Account[] | undefined; readonly onDone: () => void };

export function Flood({ api, accounts, onDone }: Props): ComponentChild {
  const [state, setState] = useState<State>({ kind: "idle" });
  const [batched, setBatched] = useState(true);
  const isRunning = state.kind === "running";
  const [isPrepared, setPrepared] = useState(false);
  const isFunded = accounts === undefined ? isPrepared : areFunded(accounts);
  const running = useRef<AbortController>(null);
  const stop = (): void => running.current?.abort();
  // Another view has no button to stop the flood.
  useEffect(() => stop, []);

  async function prepare(): Promise<void> {
    const missing = ["Acct1", "Acct2"].filter((name) => accounts?.some((one) => one.name === name) !== true);
    setState({ kind: "preparing" });
    try {
      await api.ledger.batch([...missing.map((name) => `CreateAccount ${name}`), `AdjustAccount Acct1 ${funds}%1`]);
      setPrepared(true);
      setState({ kind: "idle" });
    } catch (error) {
      setState({ kind: "failed", text: messageOf(error) });
    }
    onDone();
  }

  async function run(size: number): Promise<void> {
    setState({ kind: "running", progress: { done: 0, count: size } });
    running.current = new AbortController();
    const { signal } = running.current;
    let done = 0;
    try {
      for await (const { progress, report, failure } of api.flood(size, batched, signal)) {
        if (failure !== undefined) throw new Error(failure.reason);
        done = progress?.done ?? done;
        if (progress !== undefined) setState({ kind: "running", progress });
        if (report !== undefined) setState({ kind: "done", report });
      }
    } catch (error) {
      setState(signal.aborted ? { kind: "stopped", done } : { kind: "failed", text: messageOf(error) });
    }
    onDone();
  }

  function buttons(): ComponentChild {
    if (isRunning) return button("Stop the flood", false, stop);
    if (!isFunded) return button("Prepare Acct1 and Acct2", state.kind === "preparing", () => void prepare());
    return sizes.map((size) => button(`Flood ${count(size)}`, false, () => void run(size)));
  }

  return h(
    "section",
    { class: "panel flood", "aria-labelledby": "flood-title" },
    h("h2", { id: "flood-title" }, "Flood"),
    h(
      "p",
      { class: "hint" },
      "Moves 1 from Acct1 to Acct2, thousands of times. The transfers stay in the log. Before real use: ",
      h("code", null, "juno demo off"),
    ),
    h("div", { class: "flood-buttons" }, buttons()),
    h(
      "fieldset",
      { class: "choice", disabled: isRunning },
      h("legend", { class: "hidden" }, "Messages"),
      choice("In batches", batched, () => setBatched(true)),
      choice("One by one", !batched, () => setBatched(false)),
    ),
    h("div", { "aria-live": "polite" }, shown(state)),
  );
}

function button(text: string, disabled: boolean, onPress: () => void): ComponentChild {
  // After the first click of a double click, another button is under the pointer.
  const onClick = ({ detail }: MouseEvent): void => {
    if (detail < 2) onPress();
  };
  return h("button", { key: text, type: "button", class: "primary", disabled, onClick }, text);
}

function choice(text: string, checked: boolean, onChange: () => void): ComponentChild {
  return h("label", null, h("input", { type: "radio", name: "messages", checked, onChange }), text);
}

function areFunded(accounts: readonly Account[]): boolean {
  const holds = (name: string, least: number) =>
    accounts.some((one) => {
      const [above = 0, below = 1] = one.balance.split("%").map(Number);
      return one.name === name && above / below >= least;
    });
  return holds("Acct1", sizes[2]) && holds("Acct2", 0);
}

function shown(state: State): ComponentChild {
  switch (state.kind) {
    case "preparing":
      return h("p", { class: "said" }, waiting.text);
    case "failed":
      return h("p", { class: "said said-bad" }, state.text);
    case "running": {
      const { done, count: total } = state.progress;
      return [bar(done, total), h("p", { class: "flood-now" }, `${count(done)} of ${count(total)}`)];
    }
    case "stopped":
      return h(
        "p",
        { class: "flood-now" },
        `Stopped after ${plural(state.done, "result")}. Transfers in flight may still take effect.`,
      );
    case "done":
      return reportOf(state.report);
    default:
      return null;
  }
}

function bar(done: number, total: number): ComponentChild {
  return h("progress", { value: done, max: total, "aria-label": "Transfers with a result" });
}

function reportOf({ count: total, seconds, p50Ms, p99Ms, failed, firstFailure }: Report): ComponentChild {
  const figure = (name: string, value: string) => h("div", null, h("dt", null, name), h("dd", null, value));
  return [
    bar(total, total),
    h(
      "dl",
      { class: "flood-report" },
      figure("Rate", `${count(total / seconds)}/s`),
      figure("Half within", latency(p50Ms)),
      figure("99% within", latency(p99Ms)),
    ),
    failed === 0
      ? null
      : h("p", { class: "said said-bad" }, `${plural(failed, "was", "were")} refused: ${firstFailure ?? ""}`),
  ];
}
