/** A node's services around its application: it loads versions in time, tries them for admins, and watches what commands cost. */

import type { StateMachine } from "../../../actors/applier.ts";
import { isLoaded, loadVersion } from "../../../config/files/application-file.ts";
import { readVersion, untilLoaded, type VersionLoader } from "../../../config/files/application-versions.ts";
import { encodeOutcomeInPlace } from "../../../state-machine/outcome-bytes.ts";
import {
  passedAnswer,
  stepsWanted,
  trialAnswers,
  trialQuestion,
  versionAt,
  versionQuestion,
} from "../../../wire/application-version.ts";
import { changersFrom } from "../../../wire/commanders.ts";
import type { Segment } from "../../../wire/entries.ts";
import { textOfBytes } from "../../../wire/types.ts";
import type { Versions } from "../../replica/application-machine.ts";
import type { NodeStateMachine } from "../../replica/node-state-machine.ts";
import type { ReportHealth } from "../../status/node-parts.ts";

/** Resolves once these entries can be applied; undefined if they can be now. */
export function loadVersionsIn(loader: VersionLoader, segments: readonly Segment[]): Promise<unknown> | undefined {
  const loading: Promise<void>[] = [];
  for (const { first, entries } of segments) {
    for (let row = 0; row < entries.count; row++) {
      const hash = versionAt(entries, row);
      if (hash !== undefined && !isLoaded(hash)) loading.push(untilLoaded(loader, hash, `entry ${first + row}`));
    }
  }
  return loading.length === 0 ? undefined : Promise.all(loading);
}

type Host = {
  readonly versions: Versions;
  readonly loader: VersionLoader;
  readonly reportCost: ReportHealth;
  /** Its client repeats the question while a long trial runs. */
  lastTrial: { readonly question: string; readonly answer: string } | undefined;
  /** Clients' commands since their cost was last judged. */
  measured: { count: number; ms: number };
  /** The version whose cost the log has reported. */
  warnedOf: string | undefined;
};

/** Longer than any question about versions. */
const questionBytesMax = 200;

/** Calls `onVersion` when another version has come into force. */
export function hostApplication(
  machine: NodeStateMachine,
  loader: VersionLoader,
  reportCost: ReportHealth,
  onVersion: () => void,
): StateMachine {
  const { versions } = machine;
  if (versions === undefined) throw new Error("assert: the cluster runs an application");
  const host: Host = {
    versions,
    loader,
    reportCost,
    lastTrial: undefined,
    measured: { count: 0, ms: 0 },
    warnedOf: undefined,
  };
  return {
    ...machine,
    apply: (payload, client, index) => {
      const before = versions.inForce();
      const startedAt = performance.now();
      const outcome = machine.apply(payload, client, index);
      if (client < changersFrom) judgeCost(host, performance.now() - startedAt);
      if (versions.inForce() !== before) {
        host.warnedOf = undefined;
        reportCost(undefined);
        onVersion();
      }
      return outcome;
    },
    query: (question, client) => {
      const text = answerAboutVersions(host, textOfBytes(question.subarray(0, questionBytesMax)), client ?? 0);
      return text === undefined ? machine.query(question) : encodeOutcomeInPlace({ ok: true, text, diff: [] });
    },
  };
}

/** Undefined for any other question. */
function answerAboutVersions(host: Host, question: string, client: number): string | undefined {
  if (question === versionQuestion) return host.versions.inForce();
  const [, hash] = trialQuestion.exec(question) ?? [];
  if (hash === undefined) return undefined;
  // Commands wait during a trial.
  if (client < changersFrom) return trialAnswers.forbidden;
  if (host.lastTrial?.question === question) return host.lastTrial.answer;
  // A loaded version needs its file too, for the next start.
  const file = readVersion(host.loader.first, hash);
  if (file === undefined && hash !== host.versions.first) return trialAnswers.missing;
  if (file !== undefined && !isLoaded(hash)) {
    void loadVersion(file);
    return trialAnswers.loading;
  }
  const tried = host.versions.trial(hash);
  const answer = tried.ok
    ? passedAnswer(question.endsWith(stepsWanted) ? tried.value : [])
    : trialAnswers.failed + tried.reason;
  host.lastTrial = { question, answer };
  return host.lastTrial.answer;
}

/** An average needs this much, so that the first commands after a start do not decide it. */
const measuredMin = { count: 20, ms: 1000 } as const;
/** Leaders adapt to this factor by themselves (consensus/pacing/limits.ts, `paceMax`). */
const toleratedFactor = 4;
/** A full batch of quicker commands takes less than a second. */
const slowMsMin = 0.5;

function judgeCost(host: Host, ms: number): void {
  const { measured, versions } = host;
  measured.count++;
  measured.ms += ms;
  if (measured.count < measuredMin.count || measured.ms < measuredMin.ms) return;
  host.measured = { count: 0, ms: 0 };
  const averageMs = Number((measured.ms / measured.count).toPrecision(2));
  const declaredMs = versions.commandMs();
  if (averageMs <= Math.max(slowMsMin, toleratedFactor * declaredMs) || host.warnedOf === versions.inForce()) return;
  host.warnedOf = versions.inForce();
  host.reportCost(
    `the application's commands take ${averageMs} ms each, but it declares ${declaredMs === 0 ? "no cost" : `${declaredMs} ms`}, ` +
      `so one client can stall the others. Unless this machine is overloaded, upgrade to a version with: export const commandMs = ${averageMs}`,
  );
}
