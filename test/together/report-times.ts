import type { FileTime } from "./watch-run.ts";

/** A file that takes more processor time does not belong in the quick tier. */
const quickFileMs = 5000;
const listedCountMin = 5;

/** The longest files, or `all`. The quick tier lists every file above its limit. */
export function reportTimes(times: readonly FileTime[], listed: "all" | "quick" | "longest"): string[] {
  const seconds = (ms: number) => (ms / 1000).toFixed(1).padStart(9);
  const isTooLong = ({ cpuMs }: FileTime) => listed === "quick" && cpuMs >= quickFileMs;
  const rows = times
    .toSorted((a, b) => b.cpuMs - a.cpuMs)
    .filter((time, rank) => listed === "all" || rank < listedCountMin || isTooLong(time))
    .map(({ file, wallMs, cpuMs }) => `${seconds(wallMs)} ${seconds(cpuMs)}  ${file}`);
  const advice = `A new file that takes ${quickFileMs / 1000} processor seconds or more belongs in another tier: see test/together/tiers.ts.`;
  return ["  seconds processor  file", ...rows, ...(times.some(isTooLong) ? [advice] : [])];
}
