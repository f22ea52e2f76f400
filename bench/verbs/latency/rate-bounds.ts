/** Reports the bounds within which each variant's rates count as sustained. */

import type { Settings } from "../../data/run-file.ts";
import { answeredPartMinOf } from "../../load/saturation.ts";

/** `label` names the variant, which gets each rate for `seconds`. */
export type Bound = { readonly label: string; readonly p99MsMax: number; readonly seconds: number };

export function boundNotes(bounds: readonly Bound[]): string[] {
  const groups = Map.groupBy(bounds, ({ p99MsMax, seconds }) => {
    const percent = Math.round(100 * answeredPartMinOf(seconds, p99MsMax));
    return `a rate is sustained if its p99 is at most ${p99MsMax.toLocaleString("en")} ms, and ${percent} % of it is answered during its ${seconds} s.`;
  });
  return [...groups].map(([text, variants]) =>
    groups.size > 1 ? `${variants.map(({ label }) => label).join("; ")}: ${text}` : text,
  );
}

/** For the run file: the widest bound, and the range of the times. */
export function boundSettings(bounds: readonly Bound[]): Settings {
  const widest = bounds.reduce((most, bound) => (bound.p99MsMax > most.p99MsMax ? bound : most));
  const seconds = Math.min(...bounds.map((bound) => bound.seconds));
  return {
    seconds,
    ...(widest.seconds > seconds && { secondsMax: widest.seconds }),
    answeredPartMin: Number(answeredPartMinOf(widest.seconds, widest.p99MsMax).toFixed(3)),
    p99MsMax: widest.p99MsMax,
  };
}
