/**
 * Lists, above every view, the commands that were sent from this browser and have no known result.
 *
 * Rule  a row whose buttons were pressed keeps its place until it is closed, so no other row's buttons move under the pointer
 */
import { type ComponentChild, h } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import type { Api } from "./api.ts";
import { second } from "./format.ts";
import { type Command, type Intent, isCall } from "./open-commands.ts";
import { useLoaded } from "./polling.ts";
import { SentView } from "./sent-view.ts";
import { type Types, type Typing, untyped } from "./typing.ts";
import type { Sent } from "./use-intent.ts";

export function OpenCommands({ api }: { readonly api: Api }): ComponentChild {
  const [kept, setKept] = useState<readonly Sent[]>([]);
  const isKept = ({ key }: Intent): boolean => kept.some(({ intent }) => intent.key === key);
  const untouched = api.commands.list().filter((intent) => !isKept(intent));
  const intents = [...untouched, ...kept.map(({ intent }) => intent)].sort(
    (a, b) => a.sentAt - b.sentAt || a.key.localeCompare(b.key),
  );
  const without = (rows: readonly Sent[], { key }: Intent) => rows.filter(({ intent }) => intent.key !== key);
  useLayoutEffect(() =>
    api.commands.watch((intent, progress) => {
      const isListed = intents.some(({ key }) => key === intent.key);
      // Also without a row, the list may have changed.
      setKept((rows) => (isListed ? [...without(rows, intent), { intent, progress }] : [...rows]));
      return isListed;
    }),
  );
  return intents.map((intent) =>
    h(Row, {
      key: intent.key,
      api,
      intent,
      sent: kept.find((row) => row.intent.key === intent.key),
      onClose: () => setKept((rows) => without(rows, intent)),
    }),
  );
}

type RowProps = {
  readonly api: Api;
  readonly intent: Intent;
  readonly sent: Sent | undefined;
  readonly onClose: () => void;
};

function Row({ api, intent, sent, onClose }: RowProps): ComponentChild {
  const { command, sentAt } = intent;
  const { value: types } = useLoaded(() => api.types(isCall(command) ? [command.module] : []), [api]);
  const kind = sent?.progress.kind;
  const isOver = kind === "result" || kind === "forgotten";
  const button = (text: string, disabled: boolean, onClick: () => void): ComponentChild =>
    h("button", { type: "button", disabled, onClick }, text);
  return h(
    "div",
    { class: isOver ? "open-command" : "open-command lag" },
    h(
      "p",
      null,
      h("strong", null, `Your command of ${second(new Date(sentAt).toISOString())}: `),
      h("code", null, textOf(command)),
    ),
    h(
      "p",
      { class: "open-command-buttons" },
      button("Complete it", isOver, () => api.commands.resend(intent)),
      button("Forget", isOver || kind === "waiting", () => api.commands.forget(intent)),
      isOver && h("button", { type: "button", class: "close", onClick: onClose }, "Close"),
    ),
    sent === undefined && h("p", { class: "said" }, "It has no known result."),
    h(SentView, { api, sent, typing: typingOfResult(types, command) }),
  );
}

function typingOfResult(types: Types | undefined, command: Command): Typing {
  if (types === undefined || !isCall(command)) return untyped;
  const { commands = [], shapes = [] } = types.modules.get(command.module) ?? {};
  return { shape: commands.find(({ name }) => name === command.command)?.result, shapes };
}

function textOf(command: Command): string {
  if (isCall(command)) return `${command.module}.${command.command} ${JSON.stringify(command.args)}`;
  return [command].flat().join("; ");
}
