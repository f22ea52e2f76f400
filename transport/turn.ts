/**
 * Jobs deferred to the end of this turn of the event loop, for all actors and sockets of a thread.
 *
 * They run together, after the callbacks of sockets, ports and timers. If each actor and socket used its own
 * `setImmediate`, one message would need several rounds of the event loop, and a round costs more than handling most
 * messages.
 */
type Job = () => void;

const soon: Job[] = [];
const atEnd: Job[] = [];
const slow: Job[] = [];
let asked = false;

/** Runs the job after the current call returns, in the order of the requests. */
export function runSoon(job: Job): void {
  soon.push(job);
  ask();
}

/** Runs the job after all jobs of `runSoon`, so that outgoing messages leave the thread together. */
export function runAtEnd(job: Job): void {
  atEnd.push(job);
  ask();
}

/**
 * Runs a job that may take long, such as a write to the disk: after all others, when this turn's messages have left. A
 * turn runs one of these, so that sockets and timers are served between two.
 */
export function runSlow(job: Job): void {
  slow.push(job);
  ask();
}

function ask(): void {
  if (asked) return;
  asked = true;
  setImmediate(run);
}

function run(): void {
  try {
    runQuick();
    slow.shift()?.();
    runQuick();
  } finally {
    asked = false;
    // If a job has thrown, the others must still run.
    if (soon.length + atEnd.length + slow.length > 0) ask();
  }
}

function runQuick(): void {
  for (let job = next(); job !== undefined; job = next()) job();
}

function next(): Job | undefined {
  return soon.shift() ?? atEnd.shift();
}
