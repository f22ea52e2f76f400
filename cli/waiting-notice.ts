/** Explains to a waiting user why there is no answer yet. */

import type { JunoClient } from "../client/client.ts";
import type { ClientStatus } from "../client/client-status.ts";
import { replacedText } from "../client/job.ts";
import { juno } from "../config/juno-command.ts";
import { otherCluster } from "../wire/envelope.ts";
import { visible } from "./print-data.ts";

/** Milliseconds before the notice: an election may take two seconds. */
const noticeMs = 3000;

/** Prints the notice once, unless the returned function is called first; `say` gets one line without its line end. */
export function noticeWhileWaiting(client: JunoClient, say: (line: string) => void): () => void {
  const timer = setTimeout(() => say(waitingFor(client.status())), noticeMs);
  return () => clearTimeout(timer);
}

/** Why a command is not settled yet, in one line. */
export function waitingFor({ validators, silentRounds, readOnly }: ClientStatus): string {
  if (readOnly !== "")
    return `the cluster is read-only, and accepts commands again when an admin turns that off: ${visible(readOnly)}`;
  const reached = validators.filter(({ connected, lastFailure }) => connected || lastFailure === otherCluster);
  if (reached.length > 0 && reached.every(({ lastFailure }) => lastFailure === otherCluster)) return replacedText;
  const up = validators.filter(({ connected }) => connected).length;
  const away = validators.filter(({ connected }) => !connected);
  const failure = away.find(({ lastFailure }) => lastFailure !== undefined)?.lastFailure;
  const why = failure === undefined ? "" : ` (${failure})`;
  // The others may be down, or have moved since this client could last ask.
  const closing = away.filter(({ lastFailure }) => lastFailure === "peerClosed").length;
  if (up === 0 && closing > validators.length / 2)
    return `the validators close the connection: an admin can check with ${juno} member list whether they know this client and its key`;
  if (up === 0) return `no validator is connected${why}: is the cluster running? Try: ${juno} status`;
  const retried = silentRounds > 0 ? "; the command was sent again to all of them" : "";
  return `waiting for answers, ${up} of ${validators.length} validators connected${away.length > 0 ? why : ""}${retried}`;
}
