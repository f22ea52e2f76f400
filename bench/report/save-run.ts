/** Writes a run's files and pictures. An incomplete run never replaces a complete one. */
import { existsSync, mkdirSync, readdirSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { commandLine } from "../../config/juno-command.ts";
import { installCommand, isInstalled } from "../data/installation.ts";
import type { Journal } from "../data/journal.ts";
import { readRun } from "../data/read-run.ts";
import { type RunFile, writeRunFile } from "../data/run-file.ts";
import { annotated, headingOf, type Picture } from "./charts.ts";
import { figuresPageIn, updateFiguresPage } from "./figures-page.ts";
import { conditionsLine, limitLine, warningsOf } from "./findings.ts";
import { refusalLine } from "./refusal-report.ts";
import { picturesOf, type Report } from "./report.ts";
import { publishedFolder, publishedPictures } from "./write-pages.ts";

type Say = (line: string) => void;

/** `written` has the files of this run's previous save, which the next one replaces. */
export type Destination = { readonly folder: string; readonly report: Report; written: readonly string[] };

/** The package does not depend on them: they are larger than all that a node needs, and take half a second to load. */
const drawingPackages: readonly string[] = ["vega", "vega-lite", "@resvg/resvg-js", "dejavu-fonts-ttf"];
const asideName = "incomplete";

/** Undefined if pictures can be drawn. */
export function drawingAdvice(): string | undefined {
  return drawingPackages.every(isInstalled)
    ? undefined
    : `For pictures as SVG and PNG: ${installCommand(drawingPackages)}`;
}

export function folderForIncomplete(folder: string, benchmark: string): string {
  const earlier = readRun(join(folder, `${benchmark}.json`));
  return earlier.ok && earlier.value.errors.length === 0 ? join(folder, asideName) : folder;
}

export async function saveRun(destination: Destination, file: RunFile, logs: Journal["logs"], say: Say): Promise<void> {
  const folder = file.errors.length > 0 ? folderForIncomplete(destination.folder, file.benchmark) : destination.folder;
  const written = writeRunFile(folder, file);
  say(`All figures: ${written[0]}`);
  if (logs.length > 0) written.push(writeLogs(folder, file.benchmark, logs));
  written.push(...(await drawAll(folder, destination.report.pictures, file, say)));
  updateFiguresPage(folder, file, destination.report);
  written.push(figuresPageIn(folder));
  say(`Page: ${figuresPageIn(folder)}`);
  for (const path of destination.written) if (!written.includes(path)) rmSync(path, { force: true });
  destination.written = written;
  const aside = join(destination.folder, asideName);
  if (existsSync(aside) && readdirSync(aside).length === 0) rmdirSync(aside);
}

/** Returns the path of the one file that has them all. */
export function writeLogs(folder: string, benchmark: string, logs: Journal["logs"]): string {
  mkdirSync(folder, { recursive: true });
  const path = join(folder, `${benchmark}-nodes.log`);
  writeFileSync(path, logs.map(({ name, text }) => `==> ${name} <==\n${text}`).join("\n"));
  return path;
}

/** The warnings that a run adds to the captions of its pictures. */
export function captionWarningsOf(file: RunFile): string[] {
  return [
    ...file.errors.map((error) => `Incomplete: ${error.split("\n")[0]?.slice(0, 200)}.`),
    ...(file.settings.quick === true ? ["A quick run: not a result."] : []),
    ...warningsOf(file).map(({ short }) => short),
  ];
}

function shownBy({ shows }: Picture, file: RunFile): RunFile {
  if (shows === undefined) return file;
  const { clusters, warmUps, observations, parts } = file.conditions;
  const conditions = {
    clusters: clusters.filter(shows),
    warmUps: warmUps.filter(shows),
    observations: observations.filter(shows),
    parts: parts.filter(shows),
  };
  return { ...file, conditions };
}

/** The picture with the limit and the warnings of the measurements that it shows. */
export function captioned(picture: Picture, file: RunFile): Picture {
  const shown = shownBy(picture, file);
  const limit = limitLine(shown, picture.labelOf);
  const conditions = conditionsLine(shown, headingOf(picture).load);
  return annotated(picture, limit, captionWarningsOf(shown), file.errors.length > 0, refusalLine(file), conditions);
}

/** Draws a run's pictures with its caption; returns their paths. */
export function drawAll(
  folder: string,
  pictures: Report["pictures"],
  file: RunFile,
  say: Say = () => undefined,
): Promise<string[]> {
  const wanted = picturesOf(file, pictures).filter(
    ({ name }) => folder !== publishedFolder || name in publishedPictures,
  );
  return drawPictures(
    folder,
    wanted.map((picture) => captioned(picture, file)),
    say,
  );
}

/** Without the packages that draw, writes only the specifications. */
export async function drawPictures(folder: string, pictures: readonly Picture[], say: Say): Promise<string[]> {
  if (pictures.length === 0) return [];
  const advice = drawingAdvice();
  if (advice !== undefined) {
    say(advice);
    say(`Then draw this run with: ${commandLine("bench", "plot", folder)}`);
    return pictures.map(({ name, spec }) => {
      const path = join(folder, `${name}.vl.json`);
      writeFileSync(path, `${JSON.stringify(spec)}\n`);
      return path;
    });
  }
  const { drawPicture } = await import("./draw-picture.ts");
  const written: string[] = [];
  for (const picture of pictures) written.push(...(await drawPicture(folder, picture)));
  for (const path of written) if (path.endsWith(".png")) say(`Picture: ${path}`);
  return written;
}
