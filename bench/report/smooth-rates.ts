/** Smooths sampled rates for a picture. A sample often has one batch more or less than the next, which says nothing about the rate. */
import type { Point } from "./charts.ts";

/** Each point's x is in seconds. Its rate becomes the mean of the last second, or of the last two rounds if they take longer. */
export function smoothRates(points: readonly Point[]): Point[] {
  return [...Map.groupBy(points, ({ series }) => series).values()].flatMap((line) => {
    const seconds = Math.max(1, 2 * roundSecondsOf(line));
    // The last sample may cover only a moment.
    const spans = line.map(({ x, y }, i) => ({ x, y, length: Number(x) - Number(line[i - 1]?.x ?? 0) }));
    return line.map((point) => {
      const near = spans.filter(({ x }) => x <= point.x && Number(x) > Number(point.x) - seconds);
      const covered = near.reduce((sum, { length }) => sum + length, 0);
      const answers = near.reduce((sum, { y, length }) => sum + y * length, 0);
      return covered > 0 ? { ...point, y: answers / covered } : point;
    });
  });
}

/** The upper quartile of the times between samples with answers. One round's answers may span two samples, and a single stall is no round. */
function roundSecondsOf(line: readonly Point[]): number {
  const times = line.filter(({ y }) => y > 0).map(({ x }) => Number(x));
  if (times.length === line.length) return 0;
  const gaps = times.slice(1).map((time, i) => time - (times[i] ?? 0));
  return gaps.sort((a, b) => a - b)[Math.floor(0.75 * (gaps.length - 1))] ?? 0;
}
