/** The curve of an account's balance at the end of each day. Only its drawing uses floating point. */
import { type ComponentChild, h } from "preact";
import uPlot from "uplot";
import type { Statement } from "../../sdk/types.ts";
import type { Query } from "./address.ts";
import type { Api } from "./api.ts";
import { grouped } from "./format.ts";
import { failure } from "./parts.ts";
import { type Look, Plot } from "./plot.ts";
import { useLoaded } from "./polling.ts";

/** Bounds the work for an account with millions of lines. A page has 1,000. */
const pagesMax = 50;
const daySeconds = 86_400;

type Props = { readonly api: Api; readonly book: string; readonly query: Query };

export function BalanceChart({ api, book, query }: Props): ComponentChild {
  const { value, error } = useLoaded(() => readCurve({ api, book, query }), [api, book, ...Object.values(query)]);
  if (value === undefined) return error === undefined ? h("div", { class: "chart" }) : failure(error);
  return (
    value !== null && [
      h(Plot, { data: value.data, summary: value.summary, optionsOf }),
      value.isCut && h("p", { class: "hint" }, `${value.summary}. The period has too many lines for one chart.`),
    ]
  );
}

type Curve = { readonly data: uPlot.AlignedData; readonly summary: string; readonly isCut: boolean };

/** Null for a period without lines. */
async function readCurve({ api, book, query }: Props): Promise<Curve | null> {
  const balances = new Map<string, string>();
  let page: Statement | undefined;
  for (let pages = 0; page === undefined || (page.next !== null && pages < pagesMax); pages++) {
    page = await api.book<Statement>(book, "statement", { ...query, after: page?.next ?? undefined });
    for (const { day, balance } of page.lines) balances.set(day, balance);
  }
  const days = [...balances];
  const [first, last] = [days[0], days.at(-1)];
  if (first === undefined || last === undefined) return null;
  const isCut = page.next !== null;
  const secondsOf = (day: string): number => Date.parse(day) / 1000;
  const end = (isCut ? null : page.to) ?? last[0];
  const times = [
    secondsOf(page.from ?? first[0]) - daySeconds,
    ...days.map(([day]) => secondsOf(day)),
    secondsOf(end) + daySeconds,
  ];
  const values = [page.opening, ...balances.values(), last[1]].map(Number);
  const summary = `The balance goes from ${grouped(page.opening)} to ${grouped(last[1])} on ${last[0]}`;
  return { data: [times, values], summary, isCut };
}

const compact = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 6 });

function optionsOf({ colour, axis, grid }: Look): Omit<uPlot.Options, "width" | "height"> {
  const paths = uPlot.paths.stepped?.({ align: 1 });
  const dayOf = (seconds: number): string =>
    seconds % daySeconds === 0 ? new Date(seconds * 1000).toJSON().slice(0, 10) : "";
  return {
    padding: [10, 36, 0, 0],
    tzDate: (seconds) => uPlot.tzDate(new Date(seconds * 1000), "Etc/UTC"),
    scales: { y: { range: (_, low, high) => uPlot.rangeNum(Math.min(0, low), Math.max(0, high), 0.1, true) } },
    axes: [
      { ...axis, grid: { show: false }, size: 28, space: 90, values: (_, splits) => splits.map(dayOf) },
      { ...axis, grid, size: 56, values: (_, splits) => splits.map((one) => compact.format(one)) },
    ],
    series: [
      {},
      {
        stroke: colour("--accent"),
        fill: colour("--accent-soft"),
        width: 2,
        points: { show: false },
        ...(paths && { paths }),
      },
    ],
  };
}
