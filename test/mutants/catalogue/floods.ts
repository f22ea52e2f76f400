/** The rules that keep a cluster working while clients fill its links. */
import type { Mutant } from "../mutant.ts";

const flood = { nodes: 4, commands: 0, faultMs: 6_000, commandBytes: 60_000, linkBitsPerSecond: 10e6 } as const;
const oneClient = { ...flood, clients: 1, floodOpen: 16 } as const;
const slowUplink = { ...oneClient, slowLink: "up", slowness: 10, inParts: true } as const;

export const floodMutants: readonly Mutant[] = [
  {
    name: "bulk-parts-before-votes",
    breaks: "parts that a follower passes on share the connection of its votes",
    file: "actors/sender.ts",
    find: "mail.frame, { keepMs: mail.waitMs })",
    replace: "mail.frame)",
    options: slowUplink,
    liars: false,
  },
  {
    name: "bulk-relays-before-votes",
    breaks: "relays share the connection of votes",
    file: "actors/sender.ts",
    find: 'message.kind === "relay" || (',
    replace: "(",
    options: { ...slowUplink, slowness: 20, clients: 4, floodOpen: 8 },
    liars: false,
  },
  {
    name: "bulk-entries-before-votes",
    breaks: "fetched entries share the connection of votes",
    file: "actors/sender.ts",
    find: 'message.kind === "sync" && message.segments.length > 0',
    replace: "false",
    options: { ...oneClient, slowLink: "down", slowness: 5 },
    liars: false,
  },
  {
    name: "bulk-parts-never-expire",
    breaks: "a part stays in its queue after its peer has stopped waiting for it",
    file: "actors/sender.ts",
    find: "{ keepMs: mail.waitMs }",
    replace: "{ keepMs: Number.POSITIVE_INFINITY }",
    options: slowUplink,
    liars: false,
  },
];
