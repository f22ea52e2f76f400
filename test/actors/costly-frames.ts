/** The most expensive forms of each kind of message. */

import { withHints } from "../../wire/hints.ts";
import {
  commandsPerMessageMax,
  entriesBytesMax,
  payloadBytesMax,
  proofsPerMessageMax,
  questionBytesMax,
} from "../../wire/limits.ts";
import type { Body, BodyCase, Term } from "../../wire/types.ts";
import { bodyOf } from "../wire/bodies.ts";
import type { BodyOf } from "../wire/body-of.ts";
import { commandOf, digest, frameOf } from "../wire/cluster.ts";

/** The most well-formed commands in one of these frames. */
export const carriedMax = 60;

const padding = new Uint8Array(entriesBytesMax);
const tiny = commandOf(7, 1, Uint8Array.of(1));
const times = <T>(count: number, item: T): T[] => Array.from({ length: count }, () => item);

function forged(frame: Uint8Array): Uint8Array {
  const copy = frame.slice();
  copy[copy.length - 10] = (frame.at(-10) ?? 0) ^ 1;
  return copy;
}

/** The fields that each form replaces in a valid message. */
type Row<Kind extends BodyCase> = Readonly<Record<string, Partial<BodyOf<Kind>>>>;

function carrying<Fields>(fieldsOf: (commands: readonly Uint8Array[]) => Fields): Record<string, Fields> {
  return {
    large: fieldsOf(times(carriedMax, commandOf(7, 1, new Uint8Array(payloadBytesMax)))),
    padded: fieldsOf([tiny, padding]),
    "with the most items": fieldsOf(times(commandsPerMessageMax, Uint8Array.of(1))),
    "with wrongly signed commands": fieldsOf(times(carriedMax, forged(tiny))),
    "in another's name": fieldsOf(times(carriedMax, forged(commandOf(8, 1, Uint8Array.of(1))))),
  };
}

const ofCommands = carrying((commands) => ({ commands }));
const ofEntries = carrying((commands) => ({ entries: commands.map((command) => ({ term: 5 as Term, command })) }));
const { lock } = bodyOf("requestVote").value;
const falseLock = lock && { ...lock, hash: digest(1) };
/** All fields are numbers or hashes of a fixed size. */
const fixedSize = {};

export const rows: { readonly [Kind in BodyCase]: Row<Kind> } = {
  command: { large: { payload: new Uint8Array(payloadBytesMax) }, padded: { payload: padding } },
  commandBatch: ofCommands,
  relay: ofCommands,
  appendEntries: ofEntries,
  syncResponse: ofEntries,
  logResponse: ofEntries,
  query: { large: { question: new Uint8Array(questionBytesMax) }, padded: { question: padding } },
  ping: {
    "with a false certificate": { proof: falseLock && { $case: "commit", value: { ...falseLock, term: 5 as Term } } },
  },
  requestVote: { "with a false certificate": { lock: falseLock } },
  requestVoteResponse: { "with a false certificate": { voterLock: falseLock } },
  commandResponse: {
    large: { results: times(commandsPerMessageMax / 2, bodyOf("commandResponse").value.results).flat() },
  },
  queryResponse: { large: { outcome: padding } },
  configurationResponse: {
    large: { proofs: times(proofsPerMessageMax, bodyOf("configurationResponse").value.proofs).flat() },
  },
  snapshotResponse: { large: { content: padding } },
  hello: fixedSize,
  part: { padded: { holders: padding } },
  appendEntriesResponse: fixedSize,
  commitVote: fixedSize,
  nack: fixedSize,
  timeout: fixedSize,
  syncRequest: fixedSize,
  logRequest: fixedSize,
  configurationRequest: fixedSize,
  snapshotRequest: fixedSize,
};

/** The plain message and each form of its row: valid, forged, and under an unknown id. Also one with unsigned padding. */
export function formsOf(kind: BodyCase): readonly (readonly [form: string, frame: Uint8Array])[] {
  const { value } = bodyOf(kind);
  const forms = Object.entries({ plain: {}, ...rows[kind] }).flatMap(([form, fields]) => {
    const body = { $case: kind, value: { ...value, ...fields } } as Body;
    const signed: [string, Uint8Array][] = [[form, frameOf(body)]];
    // The id is in the head, so one small form and one that is slow to decode are enough.
    if (form === "plain" || form === "with the most items")
      signed.push([`${form}, unknown id`, frameOf(body, { cluster: digest(9) })]);
    return [...signed, ...signed.map(([name, frame]) => [`${name}, forged`, forged(frame)] as const)];
  });
  return [...forms, ["padded behind its signature", withHints(frameOf(bodyOf(kind)), padding)]];
}
