/**
 * The way from one configuration to the next: what a closed core still does, and the core that follows it.
 * Source: docs/internals/catching-up.md, Changes of the configuration.
 */
import { isConfigurationCommand, signersOf } from "../wire/configuration.ts";
import { sameBytes } from "../wire/types.ts";
import { answerHeld, onSyncRequest } from "./catch-up/serve.ts";
import { onLearned } from "./catch-up/sync.ts";
import { mayCommand } from "./change.ts";
import { removeApplied } from "./pacing/backlog.ts";
import { addCommands, dropWaiting } from "./pacing/command-pool.ts";
import type { Effect, Event } from "./protocol.ts";
import { relayToAny } from "./relay.ts";
import { createState, type State } from "./state.ts";

/**
 * Handles an event in a core that is closed, or of a node that is no validator. Commands wait for the next core; a node that
 * is no validator passes them on.
 */
export function stepPassively(state: State, event: Event): Effect[] {
  const isClosed = state.successor !== undefined;
  switch (event.kind) {
    case "commands": {
      const { added, committed } = addCommands(state.pool, event.entries, state.tick, (client) =>
        mayCommand(state, client),
      );
      const repeated: Effect[] = committed.length === 0 ? [] : [{ kind: "repeat", requests: committed }];
      if (isClosed) return repeated;
      const relayed = relayToAny(state, added);
      dropWaiting(state.pool, () => false);
      return [...repeated, ...relayed];
    }
    case "applied":
      return removeApplied(state.backlog, state.pool, event.index, event.spent);
    case "tick":
      state.tick++;
      return isClosed ? [] : answerHeld(state);
    case "learned":
      return isClosed ? [] : onLearned(state, event);
    case "syncRequest":
      return isClosed ? [] : onSyncRequest(state, event.value);
    default:
      return [];
  }
}

/**
 * The core of the next configuration. Waiting commands stay, except changes, which were made for the configuration before, and
 * commands whose signer has no longer the same key.
 */
export function enterNext(state: State): State {
  const { config, configuration, successor, commit, pool, backlog, endedTerms, greetings, tick, random } = state;
  if (successor === undefined) throw new Error("assert: a committed change has closed this core");
  const [before, now] = [signersOf(configuration), signersOf(successor.configuration)];
  const isMember = successor.configuration.validators.some(({ id }) => id === config.self);
  dropWaiting(pool, (client) => {
    const [key, newKey] = [before.get(client), now.get(client)];
    const isValid = key !== undefined && newKey !== undefined && sameBytes(key, newKey);
    return (
      isMember && isValid && mayCommand(successor, client) && !isConfigurationCommand(successor.configuration, client)
    );
  });
  const nothing = { vote: undefined, lock: undefined, acknowledged: undefined, tail: [], displaced: [] };
  const durable = { ...successor, ...nothing, term: successor.origin.term, commit };
  return createState(config, durable, { pool, backlog, endedTerms, greetings, tick, random });
}
