/**
 * Runs the protocol of deals (deals/step.ts) by a seed. Messages are lost, repeated and late; each party's copy of the ledger lags; a party
 * crashes between any two effects, and may lose its disk; steps compete; one party may lie or fall silent; and a stranger proposes steps.
 */
import { hash } from "node:crypto";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { encodeDocument, positions } from "../../deals/items.ts";
import { stepLifeMs } from "../../deals/limits.ts";
import {
  type Effect,
  type Event,
  type Proposal,
  type Request,
  refusal,
  type Verdict,
  type View,
  type Wanted,
} from "../../deals/protocol.ts";
import { createParty, type Party, step } from "../../deals/step.ts";
import { machineAt } from "../../gateway/deals/machines.ts";
import { stepsBefore } from "../../gateway/deals/partner-answers.ts";
import { dealsWithPendingSteps, write } from "../../gateway/deals/store.ts";
import { standardModule } from "../../gateway/replica/published-sources.ts";
import { answerQuestion } from "../../state-machine/query.ts";
import { encodeExpectation } from "../../state-machine/typed-call.ts";
import { accepted } from "../cluster/reason-of.ts";
import type { Random } from "../sim/random.ts";
import { seededTape } from "../sim/tape.ts";
import { ledger, openParty, type PartyDisk, principalNamed, publicKeyNamed, tab, usd, written } from "./sim-parts.ts";

type Member = {
  readonly name: string;
  readonly id: string;
  readonly manner: "honest" | "liar" | "silent";
  disk: PartyDisk;
  party: Party;
  /** Counts its crashes. */
  life: number;
  /** The log index that its copy of the ledger has reached. */
  seen: number;
  hasLostDisk: boolean;
  /** The keys of the requests that wait for their answer. */
  readonly waiting: Set<string>;
};

/** What a caller wants, under one key. `isVoid`: its last answer was `never`. */
type Wish = {
  readonly by: Member;
  readonly key: string;
  readonly pays?: { readonly to: Member; readonly n: number };
  isVoid: boolean;
  head?: string;
  /** The number of the last step that its party had when it first asked. */
  read?: number | undefined;
  /** The head of that step. */
  after?: string | undefined;
};

type World = {
  readonly random: Random;
  readonly members: Member[];
  readonly wishes: Map<string, Wish>;
  /** By head: the key of each step that a party has submitted. */
  readonly keys: Map<string, string | undefined>;
  /** By log index. Each has the row of the one deal. */
  readonly log: View[];
  /** Messages and commands on their way. A lost one calls `onLoss`. */
  readonly flying: { readonly arrive: () => void; readonly onLoss?: () => void; readonly notBefore: number }[];
  readonly seen: Set<string>;
  /** By the number of each accepted step. */
  readonly takers: Member[];
  deal: string | undefined;
  isHealed: boolean;
};

export type Report = { readonly failure: string | undefined; readonly seen: ReadonlySet<string> };

class Broken extends Error {}

function must(holds: boolean, invariant: string): void {
  if (!holds) throw new Broken(invariant);
}

const funds = 20;
const turns = 260;

export function simulate(seed: number): Report {
  const random = seededTape(seed, false).stream("deals");
  const manners = random.pick([
    ["honest"],
    ["liar"],
    ["honest", "honest"],
    ["honest", "liar"],
    ["honest", "silent"],
  ] as const);
  const members = (["honest", ...manners] as const).map((manner, i): Member => {
    const name = ["ann", "bob", "cy"][i] ?? "";
    return {
      name,
      id: principalNamed(name),
      manner,
      disk: openParty(name),
      party: createParty(),
      life: 0,
      seen: 0,
      hasLostDisk: false,
      waiting: new Set(),
    };
  });
  const log = [{ index: 0, now: 1_000_000, row: undefined }];
  const world: World = {
    random,
    members,
    wishes: new Map(),
    keys: new Map(),
    log,
    flying: [],
    takers: [],
    seen: new Set(),
    deal: undefined,
    isHealed: false,
  };
  ledger.reset(
    members.map(({ id }) => id),
    funds,
  );
  try {
    for (let turn = 0; turn < turns; turn++) takeTurn(world);
    heal(world);
    checkEnd(world);
    return { failure: undefined, seen: world.seen };
  } catch (error) {
    if (error instanceof Broken) return { failure: error.message, seen: world.seen };
    if (/is damaged in deals.sqlite/.test(String(error)))
      return { failure: "the ledger accepts a step that does not replay", seen: world.seen };
    throw error;
  } finally {
    for (const { disk } of members) disk[Symbol.dispose]();
  }
}

function tip({ log }: World): View {
  return log.at(-1) as View;
}

function takeTurn(world: World): void {
  const { random, members, flying } = world;
  const member = random.pick(members);
  const roll = random.between(1, 100);
  if (roll <= 58 && flying.length > 0) deliver(world, random.between(0, flying.length - 1));
  else if (roll <= 74) followAll(world, member, random.between(member.seen, tip(world).index));
  else if (roll <= 78) passTime(world, random.chance(0.2) ? random.between(50_000, 70_000) : random.between(1, 9000));
  else if (roll <= 79) crash(world, member);
  else if (roll <= 80) loseDisk(world, member);
  else if (roll <= 82) proposeAsStranger(world, member);
  else if (flying.length < 6) ask(world, member);
}

function passTime(world: World, ms: number): void {
  const { index, now, row } = tip(world);
  world.log.push({ index: index + 1, now: now + ms, row });
}

function deliver(world: World, position: number): void {
  const { random, flying, isHealed } = world;
  const message = flying[position];
  if (message === undefined || (!isHealed && tip(world).now < message.notBefore)) return;
  if (isHealed || !random.chance(0.05)) flying.splice(position, 1);
  if (!isHealed && random.chance(0.06)) message.onLoss?.();
  else message.arrive();
}

function send(world: World, arrive: () => void, onLoss?: () => void, notBefore = 0): void {
  world.flying.push({ arrive, ...(onLoss && { onLoss }), notBefore });
}

function crash(world: World, member: Member): void {
  Object.assign(member, { party: createParty(), life: member.life + 1 });
  member.waiting.clear();
  // A replica starts from its last checkpoint, but one without files learns the present index first.
  if (!member.hasLostDisk) member.seen = world.random.between(Math.max(member.seen - 3, 0), member.seen);
  if (world.random.chance(0.1)) member.disk.machines.clear();
}

/** Only once, and only if an honest partner has the deal. */
function loseDisk(world: World, member: Member): void {
  const honest = world.members.filter(({ manner }) => manner === "honest");
  if (
    world.deal === undefined ||
    honest.length < 2 ||
    !honest.includes(member) ||
    honest.some((one) => one.hasLostDisk)
  )
    return;
  member.disk[Symbol.dispose]();
  for (const wish of world.wishes.values()) if (wish.by === member) wish.read = Number.POSITIVE_INFINITY;
  Object.assign(member, { disk: openParty(member.name), hasLostDisk: true, seen: tip(world).index });
  crash(world, member);
}

function viewOf(world: World, member: Member, deal: string | undefined): View {
  const view = world.log[member.seen] as View;
  return deal !== undefined && deal === world.deal ? view : { ...view, row: undefined };
}

function followAll(world: World, member: Member, upTo: number): void {
  member.seen = Math.max(member.seen, upTo);
  for (const deal of new Set([
    ...dealsWithPendingSteps(member.disk.store),
    ...(world.deal === undefined ? [] : [world.deal]),
  ]))
    handle(world, member, { kind: "follow", deal, view: viewOf(world, member, deal) });
}

function randomBytes({ random }: World): Uint8Array {
  return Uint8Array.from({ length: 32 }, () => random.between(0, 255));
}

/** A new wish, or an earlier one again with its key. The first wish opens the deal. */
function ask(world: World, member: Member): void {
  const { random, members, wishes, deal } = world;
  if (deal === undefined && member !== members[0]) return;
  const earlier = [...wishes.values()].filter(
    (one) => one.by === member && (one.pays === undefined) === (deal === undefined),
  );
  const isRepeat = earlier.length > 0 && (deal === undefined || random.chance(0.4));
  const pays = { to: random.pick(members), n: random.chance(0.1) ? funds + 1 : random.between(1, 3) };
  const wish = isRepeat
    ? random.pick(earlier)
    : { by: member, key: hash("sha256", `${wishes.size}`), ...(deal && { pays }), isVoid: false };
  wishes.set(wish.key, wish);
  request(world, wish);
}

const money = standardModule("std/money");

function request(world: World, wish: Wish): void {
  const { by, key, pays } = wish;
  const { members, deal = "" } = world;
  followAll(world, by, world.random.chance(0.8) || world.isHealed ? tip(world).index : 0);
  const limit = { table: "purse", unit: usd, account: { owner: by.id, name: "main" }, least: -(pays?.n ?? 0) };
  wish.after ??= pays && by.disk.store.deal(deal)?.head;
  const asked: Request = {
    key,
    after: pays && (wish.after ?? ""),
    target: pays === undefined ? { parties: members.map(({ id }) => id) } : { deal },
    action: pays === undefined ? tab.item : tab.call("give", { u: usd, by: by.id, to: pays.to.id, n: pays.n }),
    documents: [encodeDocument({ name: "note", type: "text/plain", content: Buffer.from(key) })],
    limits: [accepted(encodeExpectation("std/money", limit, () => money && interfaceOfModule(money)))],
    salts: [1, 2, 3, 4].map(() => randomBytes(world)),
    keys: members.map(({ name }) => publicKeyNamed(name)),
  };
  wish.read ??= pays && by.disk.store.deal(deal)?.steps;
  wish.isVoid = false;
  by.waiting.add(key);
  handle(world, by, { kind: "request", request: asked, view: viewOf(world, by, pays && deal) });
}

/** Eve is a partner of everybody, and knows the public head. */
function proposeAsStranger(world: World, member: Member): void {
  const { deal, members } = world;
  followAll(world, member, tip(world).index);
  const view = viewOf(world, member, deal);
  if (deal === undefined || view.row === undefined) return;
  const items = [new Uint8Array(32), new Uint8Array(0), new Uint8Array(0)].map((content) => ({
    salt: randomBytes(world),
    content,
  }));
  const keys = members.map(({ name }) => publicKeyNamed(name));
  const proposal: Proposal = {
    target: { deal, before: view.row.head },
    time: view.now,
    index: view.index,
    keys,
    items,
  };
  handle(world, member, { kind: "proposal", from: principalNamed("eve"), proposal, view }, (effect) => {
    must(!effect.answer.ok, "a party signs the step of a stranger");
    world.seen.add("a stranger is refused");
  });
}

/** A liar runs the same protocol, with a machine that sometimes prints a false outcome. */
function surroundingsOf(
  { random, isHealed }: World,
  { manner, disk: { own } }: Member,
  event: Event,
): Member["disk"]["own"] {
  if (manner !== "liar" || isHealed || event.kind !== "request" || !random.chance(0.4)) return own;
  return {
    ...own,
    tryCall: (deal, call) => {
      const ran = own.tryCall(deal, call);
      return ran.ok
        ? { ok: true, value: { ...ran.value, outcome: ran.value.outcome.with(-1, 0x39).with(-2, 0x39) } }
        : ran;
    },
  };
}

function handle(
  world: World,
  member: Member,
  event: Event,
  onReply?: (effect: Extract<Effect, { kind: "reply" }>) => void,
): void {
  const effects = step(member.party, event, surroundingsOf(world, member, event));
  for (const [i, effect] of effects.entries()) {
    const isNearWrite = effect.kind === "write" || effects[i - 1]?.kind === "write";
    if (!world.isHealed && isNearWrite && world.random.chance(0.04)) {
      world.seen.add(effect.kind === "write" ? "a crash before a write" : "a crash after a write");
      crash(world, member);
      return;
    }
    if (effect.kind === "write") write(member.disk.store, effect.write);
    else if (effect.kind === "reply") onReply?.(effect);
    else if (effect.kind === "answer") checkAnswer(world, member, effect.key, effect.verdict);
    else if (effect.kind === "propose") propose(world, member, effect);
    else if (effect.kind === "submit") submit(world, member, effect);
    else fetchSteps(world, member, effect.wanted);
  }
}

function propose(world: World, from: Member, { to: id, head, proposal }: Extract<Effect, { kind: "propose" }>): void {
  const to = world.members.find((one) => one.id === id) as Member;
  const { life } = from;
  const answerWith = (answer: Extract<Event, { kind: "signature" }>["answer"]) => {
    if (from.life === life) handle(world, from, { kind: "signature", head, from: id, answer });
  };
  const timeOut = () => answerWith(refusal("no-partner", "no answer in time"));
  const arrive = () => {
    followAll(world, to, world.random.chance(0.95) || world.isHealed ? proposal.index : 0);
    const view = viewOf(world, to, "deal" in proposal.target ? proposal.target.deal : undefined);
    let hasReplied = false;
    handle(world, to, { kind: "proposal", from: from.id, proposal, view }, ({ answer }) => {
      if (!answer.ok && answer.reason.includes("a different outcome")) world.seen.add("a false outcome is refused");
      const isForged = to.manner === "liar" && world.random.chance(0.15);
      send(world, () => answerWith(isForged ? { ok: true, value: new Uint8Array(64) } : answer), timeOut);
      hasReplied = true;
    });
    if (!hasReplied) timeOut();
  };
  const isGone = to.manner === "silent" && (tip(world).row?.steps ?? 0) >= 2;
  send(world, isGone ? timeOut : arrive, timeOut);
}

function submit(world: World, member: Member, { deal, head, command }: Extract<Effect, { kind: "submit" }>): void {
  const { random, keys, log } = world;
  if (keys.has(head) && !world.isHealed && random.chance(0.7)) return;
  const isHeldBack = (member.manner === "liar" || random.chance(0.1)) && random.chance(0.5);
  if (keys.has(head) && member.manner === "liar") return;
  keys.set(head, member.disk.store.held(head)?.key);
  const { life } = member;
  const arrive = () => {
    const { now, index: last, row } = tip(world);
    const index = last + 1;
    const { ok, text } = ledger.apply(command, index, now);
    if (ok) world.deal ??= deal;
    log.push({ index, now, row: ok ? ledger.row(deal) : row });
    if (ok) return checkAccepted(world, deal, head);
    world.seen.add(`the ledger says ${/^Fault (\w+)/.exec(text)?.[1] ?? "run before"}`);
    send(world, () => {
      if (member.life !== life) return;
      if (random.chance(0.7)) followAll(world, member, index);
      handle(world, member, { kind: "refused", head, index, text, view: viewOf(world, member, deal) });
    });
  };
  send(world, arrive, undefined, isHeldBack ? tip(world).now + random.between(1, 1.5 * stepLifeMs) : 0);
}

/** A liar hides the call, changes it, or sends nothing. */
function fetchSteps(world: World, member: Member, wanted: Wanted): void {
  const source = world.random.pick(world.members.filter((one) => one !== member));
  send(world, () => {
    const steps = stepsBefore(source.disk.store, wanted.deal, wanted.head).slice(0, world.random.between(1, 4));
    const falsified = steps.map((one) => {
      const { seal = "", opened } = one.items[positions.action] ?? {};
      const other = world.random.chance(0.5) && opened ? { ...opened, content: new Uint8Array(0) } : undefined;
      return { ...one, items: one.items.with(positions.action, { seal, opened: other }) };
    });
    if (steps.length > 0) world.seen.add(source.manner === "liar" ? "false steps are fetched" : "steps are fetched");
    handle(world, member, { kind: "fetched", wanted, steps: source.manner === "liar" ? falsified : steps });
  });
}

function checkAccepted(world: World, deal: string, head: string): void {
  must(deal === world.deal, "one key opens two deals");
  must(tip(world).row?.head === head, "the ledger computes another head than the parties");
  for (const { manner, hasLostDisk, disk } of world.members)
    must(
      manner === "liar" || hasLostDisk || disk.store.held(head) !== undefined,
      "the ledger accepts a step that an honest party does not have",
    );
  const wish = world.wishes.get(world.keys.get(head) ?? "") as Wish;
  must(wish.head === undefined, "one key takes effect twice");
  must(!wish.isVoid, "a step takes effect after the answer never");
  const since = world.takers.slice((wish.read ?? 0) + 1);
  must(
    since.every((one) => one === wish.by),
    "a call runs on a step that its caller has not seen",
  );
  world.takers.push(wish.by);
  wish.head = head;
}

function checkAnswer(world: World, member: Member, key: string, verdict: Verdict): void {
  const wish = world.wishes.get(key) as Wish;
  if (!member.waiting.delete(key)) return;
  world.seen.add(verdict.effect === "done" ? "done" : `${verdict.effect}: ${verdict.code}`);
  if (verdict.effect === "done") must(wish.head === verdict.head, "the answer done is false");
  if (verdict.effect === "never") must(wish.head === undefined, "the answer never is false");
  wish.isVoid = verdict.effect === "never";
}

/** No more faults, and enough time for every pending step to end. */
function heal(world: World): void {
  world.isHealed = true;
  const settle = () => {
    for (let round = 0; round < 40; round++) {
      const before = world.log.length;
      while (world.flying.length > 0) deliver(world, 0);
      for (const member of world.members) followAll(world, member, tip(world).index);
      if (world.flying.length === 0 && world.log.length === before) return;
    }
  };
  // Commands that are held back may arrive too late.
  if (world.random.chance(0.7)) passTime(world, stepLifeMs);
  settle();
  for (const _ of [1, 2]) {
    passTime(world, stepLifeMs + 1);
    settle();
  }
  const [first] = world.members as [Member];
  if (world.deal === undefined || world.members.some(({ manner }) => manner !== "honest")) return;
  const wish: Wish = { by: first, key: hash("sha256", "last"), pays: { to: first, n: 0 }, isVoid: false };
  world.wishes.set(wish.key, wish);
  request(world, wish);
  settle();
  must(wish.head !== undefined, "honest parties cannot go on after the faults");
}

function checkEnd(world: World): void {
  const { members, wishes, deal = "" } = world;
  const paid = [...wishes.values()].filter(({ head }) => head !== undefined);
  const sum = (chosen: readonly Wish[]) => chosen.reduce((total, { pays }) => total + (pays?.n ?? 0), 0);
  for (const one of members) {
    must(
      ledger.balance(one.id, "main") === funds - sum(paid.filter(({ by }) => by === one)),
      "a party has paid more or less than its steps say",
    );
    if (one.manner === "liar") continue;
    const { store } = one.disk;
    const known = store.deal(deal);
    must(known?.head === tip(world).row?.head, "an honest party does not reach the public head");
    must(dealsWithPendingSteps(store).length === 0 && one.waiting.size === 0, "a step or a request has no end");
    if (known === undefined) continue;
    const { contracts } = machineAt(new Map(), store, known);
    for (const { id } of members) {
      const received = answerQuestion(
        contracts,
        { module: "tab", expression: `get received[${written(id)}] or 0` },
        1,
      ).text;
      must(
        Number.parseInt(received, 10) === ledger.balance(id, "in"),
        "the private rows differ from the public payments",
      );
    }
  }
  if (paid.length > 3) world.seen.add("several steps");
}
