/** Runs the commit tracker, which has no I/O of its own. */
import { receive, type State, start } from "../../actors/commit-tracker.ts";
import type { Mailbox } from "../../actors/mailbox.ts";
import { runShell } from "../../actors/runtime/shell.ts";
import type { Boot, TrackerControl } from "./boot.ts";

export function host({ setup, ports, observer }: Boot): TrackerControl {
  let state: State | undefined;
  const behaviour = {
    receive: (mail: Mailbox["commit-tracker"]) => {
      if (state === undefined) throw new Error(`mail before the beginning: ${mail.kind}`);
      return receive(state, mail);
    },
  };
  const shell = runShell<"commit-tracker">({ ports, behaviour, mailboxMax: setup.mailboxMax, observer });
  return {
    begin: async (inForce, commitIndex) => {
      state = start({ ...inForce, commitIndex });
    },
    status: async () => ({
      edges: shell.status(),
      counters: state?.counters ?? {},
      facts: { open: state?.book.counts.size ?? 0 },
    }),
    stop: async () => shell.close(),
  };
}
