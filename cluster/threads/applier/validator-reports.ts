/** Sends a validator's reports of its clock and its state, from a timer on the applier's thread. */
import { uptime } from "node:os";
import { createStatements, nextTickMs, statementsMs, tickStatements } from "../../../actors/applier/statements.ts";
import type { Post } from "../../../actors/mailbox.ts";
import { commandWriter } from "../../../wire/command-writer.ts";
import { clientIdOf } from "../../../wire/commanders.ts";
import type { OpenApplier } from "../../replica/open-applier.ts";
import { clockWarning } from "../../status/clock-warning.ts";
import type { NodeSetup } from "../boot.ts";
import { askerOf } from "../node-asker.ts";
import { createTimer, type Timer } from "./earliest-timer.ts";

export type ValidatorReports = {
  readonly setup: NodeSetup;
  readonly send: (post: Post) => void;
  readonly warn: (text: string) => void;
  /** Above 0 while the validator holds back its clock. */
  clockAheadMs: number;
  /** Undefined until the reports begin. */
  timer: Timer | undefined;
};

export async function beginReports(own: ValidatorReports, { state: applier, machine }: OpenApplier): Promise<void> {
  const { self, cluster, reportEveryMs } = own.setup;
  const write = commandWriter(cluster, clientIdOf(self), (await askerOf(own.setup)).sign);
  const statements = createStatements({ self, applier, machine, write, reportEveryMs });
  const tick = (): void => {
    // Unlike `performance.now`, the system's uptime goes on while the machine sleeps.
    for (const post of tickStatements(statements, Date.now(), uptime() * 1000)) own.send(post);
    const { aheadMs } = statements.check;
    if (aheadMs > 0 && own.clockAheadMs === 0) own.warn(clockWarning(aheadMs));
    if (aheadMs === 0 && own.clockAheadMs > 0) own.warn("the clock no longer counts as wrong");
    own.clockAheadMs = aheadMs;
    own.timer?.within(nextTickMs(statements, Date.now()));
  };
  own.timer = createTimer(tick);
  tick();
}

/** To be called when the applier has handled mail, which may have made a report due. */
export function wakeReports({ timer }: ValidatorReports): void {
  timer?.within(statementsMs - (Date.now() % statementsMs));
}
