/**
 * Runs catching up with a timer, for a replica that has no consensus core.
 *
 *     const follower = followLog({ genesis, client, sign, verify, urls, folder, position, onCommitted, onNote, onConflict });
 *     follower.setRoom(false);      // while the caller is busy with the entries that it has
 *     await follower.close();
 */
import { catchUp, createCatchUp, type Standing, sessionOf, standingOf } from "../../consensus/catch-up/catch-up.ts";
import type { Event, Position } from "../../consensus/catch-up/protocol.ts";
import { newestOf } from "../../consensus/catch-up/session.ts";
import type { InForce } from "../../wire/configuration.ts";
import type { Segment } from "../../wire/entries.ts";
import type { Certificate, NodeId } from "../../wire/types.ts";
import { carryOut, catchUpConfig, closeCatchUpHost, type HostOptions, openCatchUpHost } from "./catch-up-host.ts";

export type FollowOptions = HostOptions & {
  /** For a node: it does not ask itself. */
  readonly self?: NodeId;
  readonly position: () => Omit<Position, "needsLearner">;
  /** Committed entries that follow those before, and the certificate for the last one. */
  readonly onCommitted?: (segments: readonly Segment[], certificate: Certificate) => void;
  /** The last of those entries has changed the configuration. */
  readonly onConfigured?: (inForce: InForce) => void;
  /** More than f validators lie, or their old keys were stolen. Nothing more is followed. */
  readonly onConflict: (reason: string) => void;
};

export type LogFollower = {
  /** Reports a change of `hasRoom` before the next tick would find it. */
  readonly setRoom: (hasRoom: boolean) => void;
  /** Asks for the next entries without the usual pause, once. */
  readonly hurry: () => void;
  readonly standing: () => Standing;
  /** The newest configuration that is proven; the log may be behind it. */
  readonly newest: () => InForce;
  readonly close: () => Promise<void>;
};

const tickMs = 50;
/** Rare, since a node keeps one such request of each client, and a gateway's other connections send them too. */
const reportMs = 10_000;

export function followLog(options: FollowOptions): LogFollower {
  const { self, position } = options;
  const state = createCatchUp({ ...catchUpConfig(options), reportMs, ...(self === undefined ? {} : { self }) });
  const host = openCatchUpHost(options, handle);

  function handle(event: Event): void {
    for (const effect of catchUp(state, event, performance.now())) {
      if (effect.kind === "committed") options.onCommitted?.(effect.segments, effect.certificate);
      else if (effect.kind === "configured") options.onConfigured?.(effect.inForce);
      else if (effect.kind === "halt") options.onConflict(effect.reason);
      else carryOut(host, effect);
    }
  }

  const tick = (): void => handle({ kind: "tick", position: { ...position(), needsLearner: true } });
  const timer = setInterval(tick, tickMs);
  tick();
  return {
    setRoom: (hasRoom) => handle({ kind: "room", hasRoom }),
    hurry: () => handle({ kind: "hurry" }),
    standing: () => standingOf(state),
    newest: () => {
      const session = sessionOf(state);
      return session === undefined ? position().inForce : newestOf(session);
    },
    close: () => {
      clearInterval(timer);
      return closeCatchUpHost(host);
    },
  };
}
