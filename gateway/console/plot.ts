/** A uPlot chart that follows the size of its box and the colour scheme. */
import { type ComponentChild, h } from "preact";
import { useEffect, useRef } from "preact/hooks";
import uPlot from "uplot";

export type Look = {
  /** The colour of a variable of the style sheet. */
  readonly colour: (name: string) => string;
  readonly axis: uPlot.Axis;
  readonly grid: uPlot.Axis.Grid;
};

type Props = {
  readonly data: uPlot.AlignedData;
  readonly optionsOf: (look: Look) => Omit<uPlot.Options, "width" | "height">;
  /** For people who cannot see the curve. */
  readonly summary: string;
};

export function Plot({ data, optionsOf, summary }: Props): ComponentChild {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  useEffect(() => {
    const { current } = box;
    if (current === null) return;
    const make = (): void => {
      const shown = plot.current?.data ?? data;
      plot.current?.destroy();
      const fixed = { ...sizeOf(current), legend: { show: false }, cursor: { show: false } };
      plot.current = new uPlot({ ...fixed, ...optionsOf(lookOf(current)) }, shown, current);
    };
    make();
    // The colours of a canvas do not follow the style sheet.
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    scheme.addEventListener("change", make);
    const resized = new ResizeObserver(() => plot.current?.setSize(sizeOf(current)));
    resized.observe(current);
    return () => {
      scheme.removeEventListener("change", make);
      resized.disconnect();
      plot.current?.destroy();
    };
  }, []);
  useEffect(() => plot.current?.setData(data), [data]);
  return h("div", { class: "chart", ref: box, role: "img", "aria-label": summary });
}

function sizeOf({ clientWidth, clientHeight }: HTMLElement): { width: number; height: number } {
  return { width: clientWidth, height: clientHeight };
}

function lookOf(box: HTMLElement): Look {
  // `light-dark()` is resolved only on an element.
  const colour = (name: string): string => {
    box.style.color = `var(${name})`;
    const { color } = getComputedStyle(box);
    box.style.color = "";
    return color;
  };
  const axis = { stroke: colour("--muted"), font: "12px system-ui, sans-serif", ticks: { show: false } };
  return { colour, axis, grid: { stroke: colour("--line"), width: 1 } };
}
