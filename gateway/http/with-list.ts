/** Writes answers with long lists in slices: the results of one batch can have hundreds of megabytes. */
import { inSlices } from "../in-slices.ts";
import type { Answer } from "./route.ts";

/** Shorter texts are joined, so that a list of small items needs few writes. */
const pieceLetters = 64 * 1024;

/** Adds a field to the JSON object in `answer`. `textOf` gives an item's JSON. */
export async function withList<T>(
  answer: Answer,
  name: string,
  items: Iterable<T>,
  textOf: (item: T) => string | Promise<string>,
): Promise<Answer> {
  const start = String(answer.content).trimEnd().slice(0, -1);
  const pieces: Uint8Array[] = [];
  let text = `${start}${start === "{" ? "" : ","}"${name}":[`;
  let comma = "";
  for await (const item of inSlices(items)) {
    text += comma + (await textOf(item));
    comma = ",";
    if (text.length < pieceLetters) continue;
    pieces.push(Buffer.from(text));
    text = "";
  }
  return { ...answer, content: [...pieces, Buffer.from(`${text}]}\n`)] };
}
