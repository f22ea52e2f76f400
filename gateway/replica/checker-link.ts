/**
 * Compiles calls and queries without holding up the replica's thread, since an expression is checked in one piece. A text is first tried in
 * place, within `turnStepsMax` and `turnGasMax`. One that needs more goes to checker-thread.ts, which starts then.
 *
 * Rule  the answer does not depend on the thread, and a cheap text never waits for a dear one
 */

import { extname } from "node:path";
import type { Remote } from "comlink";
import type { ContractCall, FindModule } from "../../client/contracts/encode-call.ts";
import { argumentFailure } from "../../client/contracts/written-call.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { withinAllowance } from "../../hopper/core/budget.ts";
import type { NamedMember } from "../../hopper/json/member-names.ts";
import { moduleNamed } from "../../hopper/run/machine.ts";
import { startCalledThread } from "../../pools/called-thread.ts";
import { callOnDemand, endThread, type OnDemandThread } from "../../pools/on-demand-thread.ts";
import type { Contracts } from "../../state-machine/contracts.ts";
import type { Outcome } from "../../state-machine/outcome.ts";
import { cacheQuery, decodeQuestion } from "../../state-machine/query.ts";
import { type PublishedSource, publishedSources } from "../../state-machine/recheck.ts";
import type { StateMachine } from "../../state-machine/state-machine.ts";
import { checkerIdleMs, turnGasMax, turnStepsMax } from "../limits.ts";
import type { CheckerService } from "./checker-thread.ts";
import { type Encoded, encodeWithin } from "./encode-within.ts";
import { standardModule } from "./published-sources.ts";

export type Checker = OnDemandThread<CheckerService> & {
  readonly stateMachine: Pick<StateMachine, "contracts" | "query">;
  /** The end of the last job. Jobs queue here, so that those whose callers have gone can be skipped. */
  last: Promise<unknown>;
  isClosed: boolean;
};

export function createChecker(stateMachine: Checker["stateMachine"]): Checker {
  const file = new URL(`./checker-thread${extname(import.meta.filename)}`, import.meta.url);
  const start: Checker["start"] = () => startCalledThread(file, "gateway/checker", {});
  return { stateMachine, start, idleMs: checkerIdleMs, last: Promise.resolve(), isClosed: false };
}

/** A job under way never ends. */
export function closeChecker(checker: Checker): Promise<void> {
  checker.isClosed = true;
  return endThread(checker);
}

/** Evaluates in the turn in which it resolves. Undefined if the check takes more than `checkStepsMax`, or if the signal aborts. */
export async function queryInTurns(
  checker: Checker,
  bytes: Uint8Array,
  signal: AbortSignal,
): Promise<Outcome | undefined> {
  const { contracts, query } = checker.stateMachine;
  const { machine } = contracts;
  // A third round happens only if the module or the rules changed during the check.
  for (;;) {
    const outcome = withinAllowance(turnStepsMax, () => query(bytes));
    if (outcome !== undefined) return showOutcome(outcome);
    const question = decodeQuestion(bytes);
    const published = question && moduleNamed(machine, question.module);
    if (question === undefined || published === undefined) throw new Error("assert: only a module's query is checked");
    const { rules } = machine;
    const compiled = await runJob(checker, [published.ir.path], signal, async (remote) =>
      remote.compileQuery(published.ir.hash, question.expression),
    );
    if (compiled === undefined) return undefined;
    if (machine.rules.number === rules.number) cacheQuery(contracts, published, question.expression, compiled);
  }
}

/** `paths` are all that the call names. A path that is not published means the standard module. */
type CallToEncode = {
  readonly call: ContractCall;
  readonly paths: readonly string[];
  readonly published: FindModule;
  readonly members?: readonly NamedMember[];
};

/** Undefined if the check takes more than `checkStepsMax`, or if the signal aborts. */
export async function encodeCallInTurns(
  checker: Checker,
  { call, paths, published, members = [] }: CallToEncode,
  signal: AbortSignal,
): Promise<Encoded> {
  const find: FindModule = (path) => published(path) ?? standardModule(path);
  const encoded = encodeWithin({ steps: turnStepsMax, gas: turnGasMax }, call, find, members);
  if (encoded !== undefined && (encoded.ok || encoded.reason !== argumentFailure("OutOfGas"))) return encoded;
  const hashes = new Map(paths.map((path) => [path, published(path)?.hash]));
  return runJob(checker, paths, signal, async (remote) => remote.encodeCall(call, hashes, members));
}

function runJob<T>(
  checker: Checker,
  paths: readonly string[],
  signal: AbortSignal,
  job: (remote: Remote<CheckerService>) => Promise<T>,
): Promise<T | undefined> {
  const result = checker.last.then(async () => {
    if (signal.aborted || checker.isClosed) return undefined;
    const { contracts } = checker.stateMachine;
    return await callOnDemand(checker, async (remote) => {
      await remote.learn(contracts.machine.rules.number, sourcesFor(contracts, paths));
      return await job(remote);
    });
  });
  checker.last = result.catch(() => undefined);
  return result;
}

/** All versions of these modules and of those that they import, in the order of publication: checking every module could take seconds. */
export function sourcesFor({ machine, checked }: Contracts, named: readonly string[]): PublishedSource[] {
  const all = publishedSources(machine);
  const versions = Map.groupBy(all, ({ path }) => path);
  const paths = new Set(named);
  // The loop also visits the paths that it adds.
  for (const path of paths) {
    const imports = (versions.get(path) ?? []).flatMap(({ hash }) => checked.get(hash)?.core.imports ?? []);
    for (const hash of imports) paths.add(checked.get(hash)?.path ?? path);
  }
  return all.filter(({ path }) => paths.has(path));
}
