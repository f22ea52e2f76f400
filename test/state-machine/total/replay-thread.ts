/** Replays each log that it is sent, on a thread whose stack the test chooses. */
import { parentPort } from "node:worker_threads";
import type { Log } from "./random-log.ts";
import { type Habits, replay } from "./replay.ts";

parentPort?.on("message", ([log, habits]: [Log, Habits]) => parentPort?.postMessage(replay(log, habits)));
