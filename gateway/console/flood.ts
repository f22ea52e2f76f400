/**
 * Sends thousands of transfers at once, to show what the cluster can do.
 *
 * Rule  a button that sends never takes the place of another button, where the second click of a double click would press it
 * Rule  the gateway has no idempotency key for a flood, so an equal flood can start only after the last one's report is closed
 */
import { type ComponentChild, h } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Account } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { count, latency, messageOf, plural } from "./format.ts";
import { isUnsent } from "./open-commands.ts";
import { NoAnswer } from "./page-gateway.ts";
import { repeatButton, SentView } from "./sent-view.ts";
import { useIntent } from "./use-intent.ts";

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
  | { readonly kind: "idle" }
  | { readonly kind: "running"; readonly progress: Progress }
  | { readonly kind: "stopped"; readonly done: number; readonly hasLeft: boolean }
  | { readonly kind: "done"; readonly report: Report; readonly batched: boolean }
  | { readonly kind: "failed"; readonly text: string };

export type FloodControl = {
  readonly state: State;
  readonly run: (size: number, batched: boolean) => Promise<void>;
  readonly stop: (cause: "button" | "left") => void;
  readonly close: () => void;
};

/** The state outlasts the panel, so that the page can say that leaving the panel has ended a flood. */
export function useFlood(api: Api): FloodControl {
  const [state, setState] = useState<State>({ kind: "idle" });
  const running = useRef<AbortController>(null);
  async function run(size: number, batched: boolean): Promise<void> {
    setState({ kind: "running", progress: { done: 0, count: size } });
    running.current = new AbortController();
    const { signal } = running.current;
    let done = 0;
    try {
      for await (const { progress, report, failure } of api.flood(size, batched, signal)) {
        if (failure !== undefined) throw new Error(failure.reason);
        if (report !== undefined) return setState({ kind: "done", report, batched });
        done = progress?.done ?? done;
        if (progress !== undefined) setState({ kind: "running", progress });
      }
      throw new NoAnswer();
    } catch (error) {
      const hasLeft = signal.reason === "left";
      setState(signal.aborted ? { kind: "stopped", done, hasLeft } : { kind: "failed", text: messageOf(error) });
    }
  }
  return { state, run, stop: (cause) => running.current?.abort(cause), close: () => setState({ kind: "idle" }) };
}

/** For the other tabs. */
export function FloodNotice({ flood: { state, close } }: { readonly flood: FloodControl }): ComponentChild {
  if (state.kind !== "stopped" || !state.hasLeft) return null;
  const button = h("button", { type: "button", class: "close", onClick: close }, "Close");
  return h("p", { class: "lag flood-notice", role: "status" }, `Flood: ${stoppedText(state)}`, button);
}

type Props = {
  readonly api: Api;
  readonly flood: FloodControl;
  readonly accounts: readonly Account[];
  readonly readOnly: string | undefined;
  /** The balances have changed. */
  readonly onChange: () => void;
};

export function Flood({ api, flood, accounts, readOnly, onChange }: Props): ComponentChild {
  const { state } = flood;
  const [batched, setBatched] = useState(true);
  const isRunning = state.kind === "running";
  const isFunded = areFunded(accounts);
  // The accounts appear before their funds do, which must not make it another intent.
  const preparation = useMemo(() => (isFunded ? undefined : preparationOf(accounts)), [isFunded]);
  const prepare = useIntent(api, preparation, { onResult: onChange, isFulfilled: isFunded });
  // Another view has no button to stop the flood.
  useEffect(() => () => flood.stop("left"), []);
  useEffect(() => {
    if (readOnly !== undefined) return;
    if (state.kind === "failed") flood.close();
    if (prepare.sent !== undefined && isUnsent(prepare.sent.progress)) prepare.clear();
  }, [readOnly]);

  const starts = sizes.map((size) => {
    const isReported = state.kind === "done" && state.report.count === size && state.batched === batched;
    const onClick = (): void => {
      prepare.clear();
      void flood.run(size, batched).then(onChange);
    };
    const disabled = !isFunded || isRunning || isReported;
    return h("button", { type: "button", class: "primary", disabled, onClick }, `Flood ${count(size)}`);
  });
  const button = (text: string, kind: string, onClick: () => void): ComponentChild =>
    h("button", { type: "button", class: kind, onClick }, text);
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
    h("div", { class: "flood-buttons" }, starts),
    h(
      "fieldset",
      { class: "choice", disabled: isRunning },
      h("legend", { class: "hidden" }, "Messages"),
      choice("In batches", batched, () => setBatched(true)),
      choice("One by one", !batched, () => setBatched(false)),
    ),
    h(
      "div",
      { class: "flood-state" },
      !isFunded && !isRunning && button("Prepare Acct1 and Acct2", "primary", prepare.send),
      h(SentView, { api, sent: prepare.sent }),
      repeatButton(prepare),
      h("div", { "aria-live": "polite" }, shown(state)),
      isRunning && button("Stop the flood", "primary", () => flood.stop("button")),
      state.kind === "done" && button("Close the report", "", flood.close),
    ),
  );
}

function preparationOf(accounts: readonly Account[]): string[] {
  const missing = ["Acct1", "Acct2"].filter((name) => !accounts.some((one) => one.name === name));
  return [...missing.map((name) => `CreateAccount ${name}`), `AdjustAccount Acct1 ${funds}%1`];
}

function stoppedText({ done, hasLeft }: Extract<State, { kind: "stopped" }>): string {
  const cause = hasLeft ? ": leaving the tab Cluster ends a flood" : "";
  return `Stopped after ${plural(done, "result")}${cause}. Transfers in flight may still take effect.`;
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
    case "failed":
      return h("p", { class: "said said-bad" }, state.text);
    case "running": {
      const { done, count: total } = state.progress;
      return [
        bar(done, total),
        h("p", { class: "flood-now" }, `${count(done)} of ${count(total)}. Leaving this tab ends the flood.`),
      ];
    }
    case "stopped":
      return h("p", { class: "flood-now" }, stoppedText(state));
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
