/**
 * Gives a form one idempotency key for what the user has filled in. Every form that sends commands uses it.
 *
 *     const { send, repeat, sent } = useIntent(api, "transfer(Acct1->Acct2, 1%1)");
 *
 * Rule  `send` uses the same key until the command changes, so any number of presses take effect once
 * Rule  a form that is filled in with an open command, as after a reload, takes that command's key
 * Rule  only `repeat` makes a further key. It is offered with the answer to `send`, and not with its own
 */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Result } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { type Command, type Intent, isUnsent, type Progress } from "./open-commands.ts";

export type Sent = { readonly intent: Intent; readonly progress: Progress };

export type IntentForm = {
  readonly send: () => void;
  /** Undefined unless the form shows the end of its present intent. */
  readonly repeat: (() => void) | undefined;
  /** It stays while the user fills in the next command. */
  readonly sent: Sent | undefined;
  readonly clear: () => void;
};

/** One content of the form. */
type Filling = { intent?: Intent | undefined; isRepeated?: boolean };

/** `command` is undefined while the form has nothing to send. `onResult` gets the results that the form shows. */
export function useIntent(
  { commands }: Api,
  command: Command | undefined,
  onResult?: (command: Command, result: Result) => void,
): IntentForm {
  const [sent, setSent] = useState<Sent>();
  const filling = useMemo((): Filling => ({}), [JSON.stringify(command)]);
  if (command !== undefined) filling.intent ??= commands.find(command);
  const shownKey = useRef<string>(undefined);
  useLayoutEffect(() =>
    commands.watch((intent, progress) => {
      const isPresent = intent.key === filling.intent?.key;
      if (!isPresent && intent.key !== shownKey.current) return false;
      shownKey.current = intent.key;
      if (isPresent && isUnsent(progress)) filling.intent = undefined;
      setSent({ intent, progress });
      if (progress.kind === "result") onResult?.(intent.command, progress.result);
      return true;
    }),
  );
  const present = sent?.intent.key === filling.intent?.key ? sent : undefined;
  const begin = (next: Command): void => {
    filling.intent = commands.create(next);
    commands.send(filling.intent);
  };
  const send = (): void => {
    if (command === undefined) return;
    filling.isRepeated = false;
    filling.intent ??= commands.find(command);
    if (filling.intent === undefined) begin(command);
    // The gateway forgets a key after some hours, while the form can stay open for longer.
    else if (present?.progress.kind === "result")
      setSent({ ...present, progress: { ...present.progress, isEarlier: true } });
    else commands.resend(filling.intent);
  };
  const repeat = (): void => {
    if (command === undefined) return;
    filling.isRepeated = true;
    begin(command);
  };
  const { kind } = present?.progress ?? {};
  const mayRepeat = kind === "forgotten" || (kind === "result" && !filling.isRepeated);
  return { send, repeat: mayRepeat ? repeat : undefined, sent, clear: () => setSent(undefined) };
}
