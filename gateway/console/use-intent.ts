/**
 * Gives a form one idempotency key for what the user has filled in. Every form that sends commands uses it.
 *
 *     const { send, repeat, sent } = useIntent(api, "transfer(Acct1->Acct2, 1%1)");
 *
 * Rule  `send` uses the same key until the command changes, so any number of presses take effect once
 * Rule  a form that is filled in with an open command, as after a reload or while another tab sends it, takes that command's key
 * Rule  a form keeps an intent across edits until it has shown the result itself, or the user forgets the intent in this tab
 * Rule  `repeat` makes a further key. It is offered with the answer to `send`, and not with its own
 */
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { Result } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { type Command, type Intent, isUnsent, type Progress, watchOtherTabs } from "./open-commands.ts";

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

type Options = {
  /** Gets the results that the form shows. */
  readonly onResult?: (command: Command, result: Result) => void;
  /** The form shows that its command has had its effect, which counts as showing the result. */
  readonly isFulfilled?: boolean;
};

/** `command` is undefined while the form has nothing to send. */
export function useIntent({ commands }: Api, command: Command | undefined, options: Options = {}): IntentForm {
  const [sent, setSent] = useState<Sent>();
  const filling = useMemo((): Filling => ({}), [JSON.stringify(command)]);
  // By key. The browser's list is not enough: any tab that shows a result removes the intent from there.
  const unanswered = useMemo(() => new Map<string, Intent>(), []);
  if (options.isFulfilled) unanswered.clear();
  const hold = (intent: Intent | undefined): void => {
    filling.intent = intent;
    if (intent !== undefined) unanswered.set(intent.key, intent);
  };
  const adopt = (...others: Intent[]): void => {
    if (command !== undefined && filling.intent === undefined)
      hold(commands.find(command, [...unanswered.values(), ...others]));
  };
  adopt();
  useLayoutEffect(() => watchOtherTabs(adopt));
  const shownKey = useRef<string>(undefined);
  useLayoutEffect(() =>
    commands.watch((intent, progress) => {
      if (isUnsent(progress) || progress.kind === "forgotten") unanswered.delete(intent.key);
      const isPresent = intent.key === filling.intent?.key;
      if (!isPresent && intent.key !== shownKey.current) return false;
      shownKey.current = intent.key;
      if (isPresent && isUnsent(progress)) filling.intent = undefined;
      setSent({ intent, progress });
      if (progress.kind === "result") {
        unanswered.delete(intent.key);
        options.onResult?.(intent.command, progress.result);
      }
      return true;
    }),
  );
  const present = sent?.intent.key === filling.intent?.key ? sent : undefined;
  const { kind } = present?.progress ?? {};
  const begin = (next: Command): void => {
    const intent = commands.create(next);
    hold(intent);
    commands.send(intent);
  };
  const send = (): void => {
    if (command === undefined) return;
    filling.isRepeated = false;
    adopt();
    const { intent } = filling;
    if (intent === undefined || (kind === "forgotten" && !commands.mayResend(intent))) begin(command);
    // The gateway forgets a key after some hours, while the form can stay open for longer.
    else if (present?.progress.kind === "result")
      setSent({ ...present, progress: { ...present.progress, isEarlier: true } });
    else {
      hold(intent);
      commands.resend(intent);
    }
  };
  const repeat = (): void => {
    if (command === undefined) return;
    filling.isRepeated = true;
    begin(command);
  };
  const mayRepeat = kind === "forgotten" || (kind === "result" && !filling.isRepeated);
  return { send, repeat: mayRepeat ? repeat : undefined, sent, clear: () => setSent(undefined) };
}
