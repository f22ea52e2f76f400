/** The one mapping from the ends of commands to HTTP. Each refusal says in `effect` whether the command took effect. */

import {
  type AgreedResult,
  ClusterReplaced,
  ReadOnly,
  RequestTaken,
  StillPending,
  TooOldToTell,
} from "../../client/job.ts";
import { showOutcome } from "../../client/shown-outcome.ts";
import { resultCodeOf } from "../../ledger/sqlite.ts";
import type { Effect, Problem, Result } from "../../sdk/types.ts";
import { typedAnswer } from "../../state-machine/typed-outcome.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import { shortOutcome } from "../../wire/short-answers.ts";
import { eachInSlices, runInSlices } from "../in-slices.ts";
import { sliceRows, slicesOf, typedInSteps } from "../typed-in-steps.ts";
import { type ProblemCode, problem } from "./problems.ts";
import { type Answer, json, type Route } from "./route.ts";
import { pendingSchema, problemAnswer, resultSchema } from "./schemas.ts";

/** Why a request gets no result. */
export type Failure = Pick<Problem, "code" | "detail"> & Partial<Problem> & { readonly effect: Effect };

export const commandAnswers: Route["answers"] = {
  200: { about: "Done: the command took effect.", schema: resultSchema },
  202: { about: "Unknown: there is no agreement yet. Repeat the request with the same key.", schema: pendingSchema },
  422: problemAnswer("Done: the ledger refused the command, which is in the log and changed nothing. See `result`."),
};

export function notSent(code: ProblemCode, detail: string): Failure {
  return { code, detail, effect: "never" };
}

export function undecided(code: ProblemCode, detail: string): Failure {
  return { code, detail, effect: "unknown" };
}

export const stopping: Failure = notSent("no-quorum", "the gateway stops");

export const tooLong: Failure = notSent("too-large", `a command has at most ${payloadBytesMax} bytes`);

export const noRoom: Failure = notSent(
  "full",
  "the gateway has no space for more idempotency keys until older ones expire; raise keyBytesMax in [gateway], or free its disk",
);

/** For a command that validators have: one of them may relay it later. */
export function failureOf(error: unknown): Failure {
  if (error instanceof ReadOnly) return undecided("read-only", error.message);
  if (error instanceof RequestTaken) return undecided("busy", error.message);
  if (error instanceof TooOldToTell)
    return undecided("gone", "the validators no longer know this command, and the gateway lacks that part of the log");
  if (error instanceof ClusterReplaced) return undecided("no-quorum", error.message);
  if (error instanceof StillPending) return undecided("no-quorum", "the gateway stops");
  if (resultCodeOf(error) !== undefined) return undecided("full", `keys.sqlite cannot be written: ${error}`);
  return undecided("internal", error instanceof Error ? error.message : String(error));
}

/** The failure's detail, with the advice that follows from its effect. */
export function detailOf({ code, detail, effect }: Failure): string {
  if (effect === "done")
    return `${detail}; the command of the earlier request is in the log, so do not send it as a new one`;
  if (effect === "never") return detail;
  const advice = code === "gone" ? "check the ledger before you send it as a new one" : "ask again with the same key";
  return `${detail}; the command may have taken effect, or still may: ${advice}`;
}

export function failureAnswer(failure: Failure, headers: Answer["headers"] = {}): Answer {
  const { code, detail: _, ...more } = failure;
  return problem(code, detailOf(failure), more, headers);
}

/** The result is short if the caller wants that, or if the first request with its key did. */
export async function resultOf(
  client: number,
  { request, index, nodes, outcome, short }: Omit<AgreedResult, "latencyMs">,
  wantsShort = false,
): Promise<Result> {
  const { ok, text, diff: changes } = showOutcome(wantsShort ? shortOutcome(outcome) : outcome);
  const shown = { client, request, index, ok, text, nodes, changes };
  if (short || wantsShort) return { ...shown, ...typedAnswer({ ok, text }), short: true };
  return { ...shown, ...(await runInSlices(typedInSteps(shown))) };
}

export async function jsonOfResult(result: Result): Promise<string> {
  if (isSmall(result)) return JSON.stringify(result);
  let text = "";
  await eachInSlices(piecesOf(result), (piece) => {
    text += piece;
  });
  return text;
}

export async function resultAnswer(result: Result): Promise<Answer> {
  if (!result.ok) return problem("refused", result.text, { effect: "done", result });
  if (isSmall(result)) return json(result);
  // As bytes: the server would encode a text of megabytes in one piece.
  const pieces: Uint8Array[] = [];
  await eachInSlices(piecesOf(result), (piece) => pieces.push(Buffer.from(piece)));
  return { ...json({}), content: [...pieces, Buffer.from("\n")] };
}

function isSmall({ changes }: Result): boolean {
  return changes.length <= sliceRows;
}

/** The JSON of a result, in pieces of at most `sliceRows` rows. */
function* piecesOf({ changes, rows, ...rest }: Result): Generator<string> {
  yield JSON.stringify(rest).slice(0, -1);
  for (const [name, items] of Object.entries({ changes, ...(rows && { rows }) })) {
    yield `,"${name}":[`;
    let comma = "";
    for (const slice of slicesOf<unknown>(items)) {
      yield comma + JSON.stringify(slice).slice(1, -1);
      comma = ",";
    }
    yield "]";
  }
  yield "}";
}
