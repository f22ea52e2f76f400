/** The rules of docs/internals/elections.md. Most of them only make a cluster slower when they are broken, so a scenario has to notice. */
import type { Mutant } from "../mutant.ts";

const fixed = { run: "scenarios", liars: false } as const;

const sending: readonly Mutant[] = [
  {
    name: "never-pings",
    breaks: "no node seeks, so none learns about its links or a later term by a ping",
    file: "consensus/terms/pings.ts",
    find: "  if (!mayPing(state)) return [];",
    replace: "  if (state.tick >= 0) return [];",
    liars: false,
  },
  {
    name: "pings-unanswered",
    breaks: "a node that sees progress does not ping those that are seeking",
    file: "consensus/terms/pings.ts",
    find: "!isSeeking(state) && state.contacts.get(node)?.heard?.seeking !== true",
    replace: "!isSeeking(state)",
    ...fixed,
  },
  {
    name: "seeks-at-once",
    breaks: "an ordinary change of leader costs pings between all nodes",
    file: "consensus/terms/pings.ts",
    find: "(isStalled ? 0 : turnTicks(state))",
    replace: "0",
    ...fixed,
  },
  {
    name: "seeks-forever",
    breaks: "a node goes on pinging when it sees progress again",
    file: "consensus/terms/pings.ts",
    find: "hasProgress && !hasAskedRecently(state) ?",
    replace: "hasProgress && !hasAskedRecently(state) && !isSeeking(state) ?",
    ...fixed,
  },
  {
    name: "good-news-waits",
    breaks: "a node tells a peer that it hears it only with its next regular ping",
    file: "consensus/terms/pings.ts",
    find: " || (claims.hears && !sent.hears) || (claims.hub && !sent.hub)",
    replace: "",
    ...fixed,
  },
  {
    name: "bad-news-at-once",
    breaks: "a liar that changes its claims makes a node flood the others with pings",
    file: "consensus/terms/pings.ts",
    find: "(claims.hub && !sent.hub)",
    replace: "claims.hub !== sent.hub",
    ...fixed,
  },
];

const forgetting: readonly Mutant[] = [
  {
    name: "pings-never-expire",
    breaks: "a ping from before a break still counts",
    file: "consensus/terms/pings.ts",
    find: "tick - heard.tick >= keptTicks",
    replace: "tick < 0",
    ...fixed,
  },
  {
    name: "pings-expire-early",
    breaks: "a ping counts for a fixed time, so links that deliver in bursts show no hub",
    file: "consensus/terms/pings.ts",
    find: "keptTicks = scaled(state, config.electionTimeoutTicksMin)",
    replace: "keptTicks = config.electionTimeoutTicksMin",
    ...fixed,
  },
  {
    name: "ping-outlives-connection",
    breaks: "a ping still counts when its connection has closed",
    file: "consensus/terms/leader-gone.ts",
    find: "node !== config.self && validators.includes(node)",
    replace: "false",
    ...fixed,
  },
  {
    name: "old-ping-counts",
    breaks: "a replayed ping of an earlier term replaces the newest one",
    file: "consensus/terms/pings.ts",
    find: "term >= (contact.heard?.term ?? 0)",
    replace: "term >= 0",
    ...fixed,
  },
  {
    name: "no-last-pings",
    breaks: "a node counts on the vote of a leader that stops",
    file: "consensus/terms/timeouts.ts",
    find: "...lastPings(state), ",
    replace: "",
    ...fixed,
  },
];

const asking: readonly Mutant[] = [
  {
    name: "later-timeouts-count",
    breaks: "TOs for any later term count towards a certificate",
    file: "consensus/terms/timeouts.ts",
    find: "  if (term > state.term + 1) return [];\n",
    replace: "",
  },
  {
    name: "supports-any-term",
    breaks: "a node signs a TO for any later term that a peer names, so that a liar can save up certificates",
    file: "consensus/terms/timeouts.ts",
    find: "  if (term > state.term + 1) return [];\n",
    replace: `  const body = { $case: "timeout", value: { term, node: state.config.self } };
  if (term > state.term + 1) return [{ kind: "send", message: { kind: "body", to: [node], body } }];\n`,
    ...fixed,
  },
  {
    name: "enters-without-asking",
    breaks: "a node that completes a timeout certificate sends no TO, so rank 0 waits a turn for pings",
    file: "consensus/terms/timeouts.ts",
    find: "[...joined, ...enterTerm(",
    replace: "[...enterTerm(",
    ...fixed,
  },
  {
    name: "timeout-not-repeated",
    breaks: "a node repeats its TO only when its timer fires again",
    file: "consensus/terms/timeouts.ts",
    find: "return isDue && isSeeking(state)",
    replace: "return false && isSeeking(state)",
    ...fixed,
  },
];

const entering: readonly Mutant[] = [
  {
    name: "term-not-shown",
    breaks: "a peer that has missed a term never gets its proof",
    file: "consensus/terms/pings.ts",
    find: "claimsFor(state, node), state.termProof)",
    replace: "claimsFor(state, node))",
    liars: false,
  },
  {
    name: "proof-not-stored",
    breaks: "a restarted node cannot show its term",
    file: "consensus/terms/election.ts",
    find: "write: { term, termProof }",
    replace: "write: { term }",
    liars: false,
  },
  {
    name: "ping-proof-unchecked",
    breaks: "the proof in a ping is believed",
    file: "actors/receiver/admission.ts",
    find: "[proofOf(body.value.proof)]",
    replace: "[]",
    liars: "two-faced",
  },
  {
    name: "ping-for-another",
    breaks: "a ping counts at any node, so that a third one can replay it",
    file: "actors/receiver/peers.ts",
    find: "opened.body.value.to !== peers.self",
    replace: "false",
    liars: "two-faced",
  },
  {
    name: "stands-with-stored-proof",
    breaks: "a restarted leader can win its own term again, with a shorter log",
    file: "consensus/state.ts",
    find: "    timeoutCertificate: undefined,",
    replace: '    timeoutCertificate: durable.termProof?.$case === "timeout" ? durable.termProof.value : undefined,',
    ...fixed,
  },
];

const standing: readonly Mutant[] = [
  {
    name: "everyone-stands",
    breaks: "a node stands without links to a quorum",
    file: "consensus/terms/pings.ts",
    find: "linked >= state.quorum",
    replace: "linked >= 1",
    run: "links",
    liars: false,
  },
  {
    name: "one-way-suffices",
    breaks: "hearing a quorum is enough to stand",
    file: "consensus/terms/pings.ts",
    find: "return heard.hears;",
    replace: "return true;",
    ...fixed,
  },
  {
    name: "timeout-shows-a-link",
    breaks: "a seeking node takes a TO for a link in both directions",
    file: "consensus/terms/pings.ts",
    find: "return !isSeeking(state) && ",
    replace: "return ",
    ...fixed,
  },
  {
    name: "all-stand-after-repair",
    breaks: "when links come back, all ranks stand at once",
    file: "consensus/terms/election.ts",
    find: "Math.max(state.enteredTick, hubTick)",
    replace: "state.enteredTick",
    ...fixed,
  },
];

const waiting: readonly Mutant[] = [
  {
    name: "no-turn-for-the-heard",
    breaks: "a candidate leaves no turn to a lower rank that is heard",
    file: "consensus/terms/due-tick.ts",
    find: "earlier.length === 0 ?",
    replace: "hubs.length === 0 ?",
    ...fixed,
  },
  {
    name: "no-turn-for-hubs",
    breaks: "all hubs behind the first one stand at once",
    file: "consensus/terms/due-tick.ts",
    find: "turn * (1 + hubs.length)",
    replace: "turn",
    ...fixed,
  },
  {
    name: "voters-do-not-wait",
    breaks: "a liar that asks early gets the votes before a lower rank",
    file: "consensus/terms/election.ts",
    find: "return state.tick >= dueTick(state, candidate);",
    replace: "return true;",
    ...fixed,
  },
];

const timers: readonly Mutant[] = [
  {
    name: "timers-double",
    breaks: "timers double with each failed term, so liars make the wait exponential",
    file: "consensus/terms/timers.ts",
    find: "Math.min((state.stall?.failedTerms ?? 0) + 1, scaleMax)",
    replace: "Math.min(2 ** (state.stall?.failedTerms ?? 0), scaleMax)",
    ...fixed,
  },
  {
    name: "timers-never-grow",
    breaks: "timers keep their length, however many terms fail",
    file: "consensus/terms/timers.ts",
    find: "Math.min((state.stall?.failedTerms ?? 0) + 1, scaleMax)",
    replace: "1",
    ...fixed,
  },
];

const lostProof: readonly Mutant[] = [
  {
    name: "unproven-helps-nobody",
    breaks: "a node whose store has no proof of its term leaves its peers behind",
    file: "consensus/terms/timeouts.ts",
    find: "if (termProof !== undefined) return [];",
    replace: "return [];",
    ...fixed,
  },
];

export const pingMutants: readonly Mutant[] = [
  ...sending,
  ...forgetting,
  ...asking,
  ...entering,
  ...standing,
  ...waiting,
  ...timers,
  ...lostProof,
];
