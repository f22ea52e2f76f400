/** Fits the state of a cluster on a terminal, by leaving out the lines that matter least. */
import { juno } from "../../../config/juno-command.ts";
import { plural } from "../../../wire/plural.ts";
import { painted, roleOfRow, type StatusRow, tableLines } from "../../status/status-table.ts";
import type { Warnings } from "../../status/status-warnings.ts";

export type ClusterScreen = {
  /** Lines above the table and below the warnings. They are the last to give way. */
  readonly head: readonly string[];
  readonly foot: readonly string[];
  readonly rows: readonly StatusRow[];
  readonly warnings: readonly Warnings[];
};

export type Room = { readonly width: number; readonly height: number; readonly colour: boolean };

/** Lines of a higher rank give way first, and among them the later ones. */
const ranks = { foot: 0, head: 1, red: 2, yellow: 3, leader: 4, note: 5, detail: 6, failed: 7, busy: 8, healthy: 9 };
/** On a full screen, one kind of warning may not crowd out the rows of the nodes that it concerns. */
const warningLinesMax = 4;

type Line = { readonly text: string; readonly rank: number; readonly row?: StatusRow };

/** At most `height` lines. */
export function screenLines({ head, foot, rows, warnings }: ClusterScreen, room: Room): string[] {
  const [titles = "", ...body] = tableLines(rows, room);
  const top: Line[] = [
    { text: "", rank: ranks.detail },
    ...head.map((text) => ({ text, rank: ranks.head })),
    { text: titles, rank: ranks.leader },
    ...rows.map((row, i) => ({ text: body[i] ?? "", rank: rankOf(row), row })),
  ];
  const bottom = (linesMax: number): Line[] => [
    ...warnings.flatMap((kind) => warningLines(kind, room, linesMax)),
    ...foot.flatMap((line) => wrap(line, room.width)).map((text) => ({ text, rank: ranks.foot })),
  ];
  const whole = [...top, ...bottom(Number.POSITIVE_INFINITY)];
  if (whole.length <= room.height) return whole.map(({ text }) => text);
  const needed = whole.filter(({ rank }) => rank < ranks.healthy).length;
  const rest = needed < room.height ? whole.slice(top.length) : bottom(warningLinesMax);
  const omission: Line = { text: "", rank: ranks.leader };
  const lines = [...top, omission, ...rest];
  const shown = new Set(lines.toSorted((a, b) => a.rank - b.rank).slice(0, room.height));
  const hidden = rows.filter((row) => !shown.values().some((line) => line.row === row));
  if (hidden.length === 0) shown.delete(omission);
  return lines.filter((line) => shown.has(line)).map((line) => (line === omission ? omissionText(hidden) : line.text));
}

function rankOf(row: StatusRow): number {
  if ((row.status ?? row.last)?.role === "leader") return ranks.leader;
  const state = stateOf(row);
  if (state === "follower") return ranks.healthy;
  return state === "busy" ? ranks.busy : ranks.failed;
}

/** One word: "follower, busy" counts as "busy", and "starting 40%" as "starting". */
function stateOf(row: StatusRow): string {
  if (row.status?.disagreement !== undefined) return "disagreeing";
  return row.status?.catchUp?.isBehind === true ? "behind" : roleOfRow(row).replace(/^.*, | \d+%$/, "");
}

function omissionText(hidden: readonly StatusRow[]): string {
  const gravestFirst = hidden.toSorted((a, b) => rankOf(a) - rankOf(b));
  const roles = Map.groupBy(gravestFirst, stateOf);
  const counts = [...roles].map(([role, { length }]) =>
    ["leader", "follower", "candidate", "standby"].includes(role) ? plural(length, role) : `${length} ${role}`,
  );
  return `... and ${counts.join(", ")}`;
}

function warningLines({ texts, colour }: Warnings, room: Room, linesMax: number): Line[] {
  const lines = texts.flatMap((text) => wrap(text, room.width));
  const kept =
    lines.length <= linesMax ? lines : [...lines.slice(0, linesMax - 1), `  ... and more: see ${juno} status`];
  return kept.map((text, i) => ({
    text: room.colour ? painted(text, colour) : text,
    // Every kind gets its second line before any gets its third.
    rank: i === 0 ? ranks[colour ?? "note"] : ranks.detail + Math.min(i, warningLinesMax - 1) / warningLinesMax,
  }));
}

/** Breaks a text between words, and indents its further lines. */
function wrap(text: string, width: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(" ")) {
    const last = lines.at(-1);
    if (last === undefined) lines.push(word);
    else if (last.length + 1 + word.length <= width) lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(`  ${word}`);
  }
  return lines;
}
