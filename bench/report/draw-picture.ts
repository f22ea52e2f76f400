/** Writes a picture as its specification, as SVG, and as PNG with a bundled font. */
import { mkdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { Resvg } from "@resvg/resvg-js";
import { parse, textMetrics, View } from "vega";
import { compile } from "vega-lite";
import type { Picture } from "./charts.ts";

const require = createRequire(import.meta.url);
const fontFiles = ["DejaVuSans.ttf", "DejaVuSans-Bold.ttf"].map((name) =>
  require.resolve(`dejavu-fonts-ttf/ttf/${name}`),
);
/** PNG pixels for each SVG pixel: sharp on high-density screens. */
const zoom = 2;

type TextStyle = { readonly fontSize?: number; readonly fontWeight?: string | number; readonly limit?: number };

declare module "vega" {
  const textMetrics: { width: (style: TextStyle, text: unknown) => number };
}

/** Parts of the font's size. Without a canvas, Vega takes every character for a wide one, which leaves a third of a picture empty. */
const characterWidths = { wide: 0.8, boldSentence: 0.68, sentence: 0.58 } as const;
const sentenceCharactersMin = 24;

textMetrics.width = ({ fontSize = 11, fontWeight, limit = 0 }, text) => {
  const { length } = String(text ?? "");
  const sentence = fontWeight === "bold" ? "boldSentence" : "sentence";
  const width = Math.floor(length * fontSize * characterWidths[length < sentenceCharactersMin ? "wide" : sentence]);
  return limit > 0 ? Math.min(width, limit) : width;
};

/** Writes `NAME.vl.json`, `NAME.svg` and `NAME.png`; returns their paths. */
export async function drawPicture(folder: string, { name, spec }: Picture): Promise<string[]> {
  const svg = await renderSvg(spec);
  mkdirSync(folder, { recursive: true });
  const paths = ["vl.json", "svg", "png"].map((end) => join(folder, `${name}.${end}`));
  const contents = [`${JSON.stringify(spec)}\n`, svg, renderPng(svg)];
  for (const [i, path] of paths.entries()) writeFileSync(path, contents[i] ?? "");
  return paths;
}

/** Draws a Vega-Lite specification; throws if it cannot be drawn. */
export async function renderSvg(spec: Picture["spec"]): Promise<string> {
  const view = new View(parse(compile(spec).spec), { renderer: "none" });
  try {
    return compacted(await view.toSVG());
  } finally {
    view.finalize();
  }
}

/** The package ships the published pictures. Vega writes invisible shapes for each group, unused classes and roles, default values, and coordinates with 15 decimals. */
function compacted(svg: string): string {
  return svg
    .replaceAll(/<path class="(?:fore|back)ground" aria-hidden="true" d="(?:M0,0h0v0h0Z)?"[^>]*\/>/g, "")
    .replaceAll(/<[a-z][^>]*>/g, (tag) =>
      tag
        .replaceAll(/ (?:pointer-events="none"|class="[^"]*"|stroke-width="1")/g, "")
        .replace(/ role="graphics-object" aria-roledescription="(?:group|rule|text) mark container"/, "")
        .replaceAll(/ (?:d|transform|x2|y2)="[^"]*"/g, (geometry) => geometry.replaceAll(/(\.\d\d)\d+/g, "$1")),
    );
}

export function renderPng(svg: string): Uint8Array {
  const font = { fontFiles, loadSystemFonts: false, defaultFontFamily: "DejaVu Sans" };
  return new Resvg(svg, { font, fitTo: { mode: "zoom", value: zoom }, background: "white" }).render().asPng();
}
