/** Runs catching up on the thread of consensus. */

import type { State as Consensus } from "../../../actors/consensus.ts";
import { ownCommand } from "../../../actors/receiver/own-command.ts";
import type { Shell } from "../../../actors/runtime/shell.ts";
import { type Standing, sessionOf, standingOf } from "../../../consensus/catch-up/catch-up.ts";
import { catchUpNode, createNodeCatchUp, type NodeEffect, tickNode } from "../../../consensus/catch-up/node.ts";
import { sharedMemory } from "../../../pools/shared-memory.ts";
import { commandWriter } from "../../../wire/command-writer.ts";
import type { LogIndex } from "../../../wire/types.ts";
import {
  carryOut,
  catchUpConfig,
  closeCatchUpHost,
  type HostOptions,
  openCatchUpHost,
} from "../../replica/catch-up-host.ts";
import { healthReporter } from "../../status/node-parts.ts";
import type { Boot } from "../boot.ts";
import { askerOf } from "../node-asker.ts";

export type RunningCatchUp = {
  readonly tick: (consensus: Consensus) => void;
  /** True while it asks no other node, and so needs few ticks. */
  readonly isResting: () => boolean;
  readonly standing: () => Standing;
  readonly close: () => Promise<void>;
};

const reportMs = 1_000;
/** A new node replays up to this many entries instead of fetching a snapshot: its log is then complete. */
const replayedMax = 100_000;

/** `onInstalled` is called when a snapshot has become the node's checkpoint: the next start goes on from it. */
export async function startCatchUp(
  { setup, notes }: Pick<Boot, "setup" | "notes">,
  shell: Shell<"consensus">,
  onInstalled: (index: LogIndex) => void,
): Promise<RunningCatchUp> {
  const options: HostOptions = {
    ...(await askerOf(setup)),
    folder: setup.dataFolder,
    onNote: (level, text) => notes.postMessage({ level, text, facts: {} }),
    onTransferEnded: (installed) => installed && onInstalled(installed.manifest.index),
  };
  const node = createNodeCatchUp(setup.name, {
    ...catchUpConfig(options),
    self: setup.self,
    reportMs,
    replayedMax,
    allocate: (bytes) => new Uint8Array(sharedMemory(bytes)),
  });
  const host = openCatchUpHost(options, (event) => catchUpNode(node, event, performance.now()).forEach(handle));

  function handle(effect: NodeEffect): void {
    if (effect.kind === "halt")
      throw new Error(`${effect.reason}. This node cannot continue: replace it with a new one`);
    if (effect.kind === "learned") shell.deliver(effect);
    else if (effect.kind === "measured") shell.send({ to: "applier", mail: effect });
    else if (effect.kind === "command") {
      const write = commandWriter(setup.cluster, effect.client, options.sign);
      shell.send(ownCommand(write(effect.request, effect.payload)));
    } else carryOut(host, effect);
  }

  const report = healthReporter("transfer", (note) => notes.postMessage(note));
  let reported: string | undefined;

  function reportTransfer(): void {
    const { lastFailure, isBehind } = node.state;
    const failure =
      lastFailure && `a snapshot transfer failed: ${lastFailure}; check this node's disk and the others' checkpoints`;
    const warning = failure ?? (isBehind ? host.addressWarning : undefined);
    if (warning !== reported) report(warning);
    reported = warning;
  }

  return {
    tick: (consensus) => {
      tickNode(node, consensus, performance.now(), (id) => consensus.reachedBy.some((peer) => peer === id)).forEach(
        handle,
      );
      reportTransfer();
    },
    isResting: () => sessionOf(node.state) === undefined && node.waiting.length === 0,
    standing: () => standingOf(node.state),
    close: () => closeCatchUpHost(host),
  };
}
