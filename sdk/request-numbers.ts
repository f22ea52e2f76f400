/**
 * Request numbers for commands that are signed here. Validators remember a window of numbers below a client's highest one, so numbers
 * follow each other while a command is open. Otherwise they follow the clock, and stay above those of other programs with the same key.
 */

export type RequestNumbers = {
  last: number;
  /** The numbers whose results are not known yet. */
  readonly open: Set<number>;
};

/** How far another program's commands under way may be above its last one in the log. */
const underWayMax = 8192;
/** A gateway is believed up to 12 days ahead of the clock, so that it cannot use up the client's numbers. */
const leadMax: number = 2 ** 40;
/** The first leap after a refusal; as microseconds, 65 ms. */
const leapMin: number = 2 ** 16;

/** Consecutive numbers between two questions for the highest used one. */
const checkEvery = 32;

/** Shared by all ledgers of this program. */
const byClient = new Map<string, RequestNumbers>();

export function numbersOf(cluster: string, client: number): RequestNumbers {
  const name = `${cluster} ${client}`;
  const numbers = byClient.get(name) ?? { last: 0, open: new Set<number>() };
  byClient.set(name, numbers);
  return numbers;
}

/** The number counts as open until it is deleted from `open`. */
export function openNumber(numbers: RequestNumbers): number {
  numbers.last = Math.max(numbers.last + 1, numbers.open.size > 0 ? 0 : clockMicros());
  numbers.open.add(numbers.last);
  return numbers.last;
}

/** True now and then while numbers follow each other: they may be running into those that another program has used. */
export function isCheckDue({ last, open }: RequestNumbers): boolean {
  return open.size > 0 && last % checkEvery === 0;
}

/** `used` is the highest number in the log, by the gateway's word. */
export function skipUsed(numbers: RequestNumbers, used: number): void {
  if (!Number.isSafeInteger(used) || used <= numbers.last) return;
  numbers.last = Math.max(numbers.last, Math.min(used, clockMicros() + leadMax) + underWayMax + jitter());
}

/** Validators have refused this number. Unless `skipUsed` has helped, each further refusal of a command leaps four times as far. */
export function skipRefused(numbers: RequestNumbers, request: number, refusals: number): void {
  numbers.open.delete(request);
  // Commands that are refused together leap once.
  if (numbers.last - request < underWayMax)
    numbers.last = Math.max(clockMicros(), request + Math.min(leapMin * 4 ** refusals, leadMax) + jitter());
}

/** Keeps two programs from choosing the same number. */
function jitter(): number {
  return Math.floor(Math.random() * leapMin);
}

function clockMicros(): number {
  return Date.now() * 1000 + (Math.floor(performance.now() * 1000) % 1000);
}
