/** Voters that lie while the members change: A18, A21 to A23. */

import type { AppendEntries, Body, Digest, LogIndex, NodeId, Term } from "../../../wire/types.ts";
import type { Envelope } from "../../sim/adversary.ts";
import { keyOf } from "../../sim/world.ts";
import { idIn } from "../../wire/id-in.ts";
import { type Behaviour, must, mustTell, type Sight, type Stage } from "../behaviour.ts";
import { grantOf, pingAll, tellAll } from "../craft.ts";
import { signIn } from "../craft-changes.ts";
import { mustRefuse, refusals } from "../refusals.ts";

import { changing, endsInChange } from "./changes.ts";

/** Votes and certificates on the network, with the id of the configuration that they are for. */
type Past = { readonly id: Digest; readonly frames: Uint8Array[]; readonly bodies: Body[] };

/** Shows a later configuration what one before it said: votes as they are, and certificates in the liar's own messages. */
function showPast(stage: Stage, node: NodeId, past: Past): void {
  const { lair, tell } = stage;
  const term = ((lair.actors(node)?.consensus.core.term ?? 0) + 1) as Term;
  for (const to of lair.everyone) {
    if (to === node) continue;
    for (const frame of past.frames) lair.send(node, to, frame);
    for (const body of past.bodies) lair.send(node, to, lair.sign(node, body));
    lair.send(node, to, lair.sign(node, { $case: "timeout", value: { term, node } }));
  }
  for (const { $case, value } of past.bodies)
    if ($case === "requestVote" && value.timeout !== undefined)
      pingAll(stage, node, value.term, lair.everyone, { $case: "timeout", value: value.timeout });
  tell("showed the past");
}

/** The liar's claims of an earlier configuration: to have been elected, and to be a candidate of a term with a certificate. */
function claimOf(node: NodeId, { body }: Envelope): Body | undefined {
  if (body.$case === "appendEntries" && body.value.leader === node && body.value.proof !== undefined) return body;
  if (body.$case !== "requestVote" || body.value.timeout === undefined) return undefined;
  return { $case: "requestVote", value: { ...body.value, candidate: node } };
}

export const changingVoters: readonly Behaviour[] = [
  {
    ...changing,
    id: "A18",
    family: "voters",
    name: "a removed validator asks for terms, votes and leads in the next configuration",
    mustObserve: "its messages are refused, and the others go on",
    somewhere: ["voted after its removal", "led after its removal"],
    lie: (stage) => {
      const { lair, tell } = stage;
      let claim: AppendEntries | undefined;
      return {
        overhear: ({ body }) => {
          if (body.$case === "appendEntries" && body.value.leader === stage.liar && body.value.proof)
            claim = body.value;
        },
        tick: (node) => {
          const core = lair.actors(node)?.consensus.core;
          if (core === undefined || core.validators.includes(node) || lair.choose.chance(0.7)) return;
          const term = (core.term + 1) as Term;
          const point = { term, node, index: (core.tail.base + 1) as LogIndex, hash: new Uint8Array(32) as Digest };
          tellAll(stage, node, { $case: "timeout", value: { term, node } }, lair.everyone);
          tellAll(stage, node, { $case: "commitVote", value: point }, lair.everyone);
          tell("voted after its removal");
          if (claim === undefined) return;
          tellAll(stage, node, { $case: "appendEntries", value: { ...claim, term } }, lair.everyone);
          tell("led after its removal");
        },
      };
    },
    observe: (sight: Sight) => {
      if (!sight.told.has("voted after its removal")) return;
      must(refusals(sight, "unknown peer") > 0, "no honest node refused a removed validator");
    },
  },
  {
    ...changing,
    id: "A21",
    family: "voters",
    name: "votes and certificates of one configuration, shown in the next one",
    mustObserve: "none counts there: nobody is elected, and no term begins, by them (BackedByVotes)",
    somewhere: ["showed the past", "a certificate was refused"],
    lie: (stage) => {
      const { lair, liar } = stage;
      let past: Past | undefined;
      return {
        overhear: (envelope) => {
          const id = idIn(envelope.frame);
          if (keyOf(id) === keyOf(lair.members.cluster) && /^(sync|relay)/.test(envelope.body.$case)) return;
          past ??= { id, frames: [], bodies: [] };
          if (keyOf(past.id) !== keyOf(id)) return;
          const claim = claimOf(liar, envelope);
          if (claim !== undefined && past.bodies.length < 4) past.bodies.push(claim);
          else if (past.frames.length < 8) past.frames.push(envelope.frame);
        },
        tick: (node) => {
          const id = lair.actors(node)?.sender.id;
          if (id === undefined || past === undefined || keyOf(id) === keyOf(past.id)) return;
          if (lair.choose.chance(0.1)) showPast(stage, node, past);
        },
      };
    },
    observe: (sight) => {
      // A liar that was removed is refused before that.
      if (refusals(sight, "invalid signature") > 0) sight.stage.tell("a certificate was refused");
    },
  },
  {
    ...changing,
    id: "A22",
    family: "voters",
    name: "votes in the next configuration before its change is committed",
    mustObserve: "they are dropped, without harm to the connection; a change that is displaced leaves nothing behind",
    lie: (stage) => {
      const { lair, liar, tell } = stage;
      return {
        overhear: ({ body }) => {
          if (body.$case !== "appendEntries" || !endsInChange(stage, body.value)) return;
          const { term, prevIndex, entries, endHash } = body.value;
          const point = { term: (term + 1) as Term, index: (prevIndex + entries.length) as LogIndex, hash: endHash };
          const said: Body[] = [
            { $case: "timeout", value: { term: point.term, node: liar } },
            { $case: "appendEntriesResponse", value: { ...point, node: liar } },
            { $case: "commitVote", value: { ...point, node: liar } },
            grantOf(liar, liar, point.term, point),
          ];
          for (const to of lair.everyone)
            if (to !== liar) for (const one of said) lair.send(liar, to, signIn(lair, endHash, liar, one));
          tell("voted too early");
        },
      };
    },
    observe: (sight) => {
      mustTell(sight, "voted too early");
      mustRefuse(sight, "another configuration");
    },
  },
  {
    ...changing,
    id: "A23",
    family: "memory",
    name: "f liars in one configuration and others in the next: each votes for everything, in every configuration",
    mustObserve: "all configurations commit one log (AgreementOnCommit)",
    laterLiars: 2,
    somewhere: ["voted in two configurations"],
    lie: (stage) => {
      const { lair, liars, tell } = stage;
      const ids = new Set<string>();
      return {
        overhear: ({ from, body, frame }) => {
          if (liars.includes(from)) return;
          const id = idIn(frame);
          const say = (node: NodeId, to: readonly NodeId[], vote: Body): void => {
            for (const one of to) if (one !== node) lair.send(node, one, signIn(lair, id, node, vote));
            if (ids.add(keyOf(id)).size > 1) tell("voted in two configurations");
          };
          for (const node of liars) {
            if (body.$case === "appendEntries" && body.value.entries.length > 0) {
              const { term, prevIndex, entries, endHash: hash } = body.value;
              const value = { term, node, index: (prevIndex + entries.length) as LogIndex, hash };
              say(node, lair.everyone, { $case: "appendEntriesResponse", value });
              say(node, lair.everyone, { $case: "commitVote", value });
            }
            if (body.$case === "requestVote") {
              const { candidate, term, lock } = body.value;
              const origin = { term: 0 as Term, index: 0 as LogIndex, hash: lair.members.cluster };
              say(node, [candidate], grantOf(node, candidate, term, lock ?? origin));
            }
          }
        },
      };
    },
    observe: () => undefined,
  },
];
