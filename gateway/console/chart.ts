/** The curve of committed commands over the last two minutes, with a mark for each failure and each new leader. */
import { type ComponentChild, h } from "preact";
import { useMemo, useRef } from "preact/hooks";
import type uPlot from "uplot";
import { keptSeconds } from "../../cluster/status/commit-rate.ts";
import { count } from "./format.ts";
import { curveOf, type History, headlineRate, type Mark } from "./history.ts";
import { type Look, Plot } from "./plot.ts";

const markRowPx = 15;
const markRows = 2;

export function Chart({ history }: { readonly history: History }): ComponentChild {
  const marks = useRef<readonly Mark[]>([]);
  marks.current = history.marks;
  const data = useMemo(() => curveOf(history), [history]);
  const now = headlineRate(history);
  const most = Math.max(0, ...data[1]);
  const events = history.marks.map(({ text }) => `${text}; `).join("");
  const summary = `Commands per second over the last two minutes: ${events}now ${now === undefined ? "unknown" : count(now)}, at most ${count(most)}`;
  return h(Plot, { data, summary, optionsOf: (look) => optionsOf(look, () => marks.current) });
}

function optionsOf(
  { colour, axis, grid }: Look,
  marks: () => readonly Mark[],
): Omit<uPlot.Options, "width" | "height"> {
  return {
    padding: [markRows * markRowPx, 12, 0, 0],
    scales: {
      x: { range: () => [Date.now() / 1000 - keptSeconds, Date.now() / 1000] },
      y: { range: (_, __, highest) => [0, Math.max(10, (highest ?? 0) * 1.15)] },
    },
    axes: [
      {
        ...axis,
        grid: { show: false },
        size: 24,
        splits: (plot) => [0, 30, 60, 90, 120].map((ago) => (plot.scales.x?.max ?? 0) - ago),
        values: (plot, splits) =>
          splits.map((at) => {
            const ago = Math.round((plot.scales.x?.max ?? 0) - at);
            return ago === 0 ? "now" : `−${ago} s`;
          }),
      },
      { ...axis, grid, size: 56, values: (_, splits) => splits.map((rate) => count(rate)) },
    ],
    series: [{}, { stroke: colour("--accent"), fill: colour("--accent-soft"), width: 2, points: { show: false } }],
    hooks: { draw: [(plot) => drawMarks(plot, marks(), colour)] },
  };
}

/** Labels stand above the curve; one that would overlap another goes into the next row. Without a free row, a mark has only its line. */
function drawMarks(plot: uPlot, marks: readonly Mark[], colour: (name: string) => string): void {
  const { ctx, bbox } = plot;
  const ratio = devicePixelRatio;
  const rowEnds = Array<number>(markRows).fill(Number.NEGATIVE_INFINITY);
  const labels: { mark: Mark; start: number; top: number; width: number }[] = [];
  const colourOf = ({ kind }: Mark): string => colour(kind === "bad" ? "--bad" : "--gold");
  ctx.save();
  ctx.font = `600 ${11 * ratio}px system-ui, sans-serif`;
  ctx.textBaseline = "top";
  ctx.textAlign = "left";
  for (const mark of marks) {
    const { time, text, kind } = mark;
    const x = plot.valToPos(time, "x", true);
    if (x < bbox.left) continue;
    const width = ctx.measureText(text).width + 10 * ratio;
    const isNearEdge = x + width > bbox.left + bbox.width;
    const start = isNearEdge ? x - width + 6 * ratio : x + 4 * ratio;
    const row = rowEnds.findIndex((end) => end < start);
    const top = row < 0 ? bbox.top : bbox.top + (row - markRows) * markRowPx * ratio;
    ctx.strokeStyle = colourOf(mark);
    ctx.setLineDash(kind === "bad" ? [] : [4 * ratio, 3 * ratio]);
    ctx.lineWidth = ratio;
    ctx.beginPath();
    ctx.moveTo(x, top);
    ctx.lineTo(x, bbox.top + bbox.height);
    ctx.stroke();
    if (row < 0) continue;
    rowEnds[row] = start + width;
    labels.push({ mark, start, top, width: ctx.measureText(text).width });
  }
  // Last, and on their own background, since another mark's line may cross them.
  for (const { mark, start, top, width } of labels) {
    ctx.fillStyle = colour("--panel");
    ctx.fillRect(start, top, width, (markRowPx - 2) * ratio);
    ctx.fillStyle = colourOf(mark);
    ctx.fillText(mark.text, start, top);
  }
  ctx.restore();
}
