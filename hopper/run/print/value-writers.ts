/**
 * Prints values straight into the output buffer, with the same text as show.ts. Small records, which most values are, need no
 * string; show.ts prints all other values and unusual parts.
 */
import type { NamedShape, Shape } from "../../ir/ir.ts";
import { hasFewParts } from "../codec/few-parts.ts";
import { type OfShape, perShape } from "../codec/per-shape.ts";
import { type Part as RecordPart, recordOf, straightFunction } from "../codec/straight.ts";
import { type Bytes, type Data, principal, type Value } from "../value.ts";
import {
  full,
  outputView,
  putHex,
  putInteger,
  putKeyHex,
  putPlainQuoted,
  putString,
  putWords,
  type Words,
  wordsOf,
} from "./output-buffer.ts";
import { type Frame, frameOf, leadOf, showKeyUpTo, showUpTo, tupleFrame } from "./show.ts";

/** Writes the whole text of a value at an offset of the output buffer, and returns its end or `full`. */
export type Writer = (value: Value, at: number) => number;

export function writerOf(shape: Shape, shapes: readonly NamedShape[]): Writer {
  return hasFewParts(shape, shapes) ? recordWriter(shape, shapes) : generalWriter(shape, shapes, showUpTo);
}

/** The same for a table's key, as in `showKeyUpTo`. */
export function keyWriterOf(shape: Shape, shapes: readonly NamedShape[]): Writer {
  if (!hasFewParts(shape, shapes)) return generalWriter(shape, shapes, showKeyUpTo);
  if (shape.of !== "tuple") return recordWriter(shape, shapes);
  const frame = { open: "", labels: [], close: "" };
  return straightWriter(shape, shapes, frame) ?? fieldsWriter(frame, shape.items, shapes);
}

const recordWriter: OfShape<Writer> = perShape(
  (shape, shapes) => straightWriter(shape, shapes) ?? smallWriter(shape, shapes),
);

/** A constant text, or a part whose text varies. */
type Piece = string | RecordPart;

/**
 * Generates a writer that stores the constant texts of a record as numbers, and calls `smallWriter` only for the parts between them.
 * `frame` replaces the record's own.
 */
function straightWriter(shape: Shape, shapes: readonly NamedShape[], frame?: Frame): Writer | undefined {
  const record = recordOf(shape, shapes);
  if (record === undefined) return undefined;
  const constants: unknown[] = [outputView];
  const lines = [`if (at >= ${full}) return ${full};`];
  let text = "";
  let constantBytes = 0;
  for (const piece of [...piecesOf(record, shapes, frame), undefined]) {
    if (typeof piece === "string") {
      text += piece;
      if (text.length > straightBytesMax) return undefined;
      continue;
    }
    const { length, words } = wordsOf(text);
    text = "";
    constantBytes += length;
    if (constantBytes > straightBytesMax) return undefined;
    lines.push(...words.map((word, i) => `k0.setFloat64(at + ${8 * i}, ${word}, true);`), `at += ${length};`);
    if (piece === undefined) break;
    lines.push(`at = k${constants.length}(${piece.value}, at);`);
    constants.push(smallWriter(piece.shape, shapes));
  }
  return straightFunction([...lines, `return at < ${full} ? at : ${full};`], constants);
}

/** Constant texts are stored without a check, since the output buffer has this much room beyond `full`. */
const straightBytesMax = 1024;

function piecesOf(part: RecordPart, shapes: readonly NamedShape[], given?: Frame): Piece[] {
  const { shape, fields } = part;
  if (fields === undefined) return [part];
  const made = shape.of === "named" ? shapes[shape.index]?.constructors[0] : undefined;
  const frame = given ?? (made === undefined ? tupleFrame : frameOf(made));
  if (fields.length === 0) return [frame.open, frame.close];
  return [...fields.flatMap((field, i) => [leadOf(frame, i), ...piecesOf(field, shapes)]), frame.close];
}

function generalWriter(shape: Shape, shapes: readonly NamedShape[], show: typeof showUpTo): Writer {
  return (value, at) => {
    if (at >= full) return full;
    const { text, whole } = show(full - at, value, shape, shapes);
    return whole ? putString(text, at) : full;
  };
}

const [keyOpen, keyClose, bytesOpen, bytesClose] = [wordsOf('key("'), wordsOf('")'), wordsOf('0x"'), wordsOf('"')];
const [trueWord, falseWord] = [wordsOf("true"), wordsOf("false")];

export function putByteString(value: Value, at: number): number {
  return putWords(bytesClose, putHex((value as Bytes).bytes, putWords(bytesOpen, at)));
}

const [putLongNumber, putEscaped, putComposed] = [generalOf("Int"), generalOf("Text"), generalOf("Principal")];

function generalOf(of: "Int" | "Text" | "Principal"): Writer {
  return generalWriter({ of }, [], showUpTo);
}

function putNumber(value: Value, at: number): number {
  return typeof value === "number" ? putInteger(value, at) : putLongNumber(value, at);
}

function putBool(value: Value, at: number): number {
  return putWords(value === true ? trueWord : falseWord, at);
}

function putText(value: Value, at: number): number {
  const end = putPlainQuoted(value as string, at);
  return end < 0 ? putEscaped(value, at) : end;
}

function putPrincipal(value: Value, at: number): number {
  const who = value as Data;
  if (who[0] !== principal.key) return putComposed(value, at);
  return putWords(keyClose, putKeyHex((who[1] as Bytes).bytes, putWords(keyOpen, at)));
}

const smallWriter: OfShape<Writer> = perShape(newSmallWriter);

function newSmallWriter(shape: Shape, shapes: readonly NamedShape[]): Writer {
  switch (shape.of) {
    case "Int":
    case "Nat":
    case "Time":
    case "Duration":
      return putNumber;
    case "Bool":
      return putBool;
    case "Text":
      return putText;
    case "Bytes":
    case "Id":
      return putByteString;
    case "Principal":
      return putPrincipal;
    case "tuple":
      return fieldsWriter(tupleFrame, shape.items, shapes);
    case "named":
      return namedWriter(shapes[shape.index], shapes);
    default:
      return generalWriter(shape, shapes, showUpTo);
  }
}

/** Each constructor's function is built for its first value: a type may have thousands of them. */
function namedWriter(named: NamedShape | undefined, shapes: readonly NamedShape[]): Writer {
  const writerAt = (tag: number): Writer => {
    const made = named?.constructors[tag];
    if (made === undefined) throw new Error("assert: a value has the constructors of its shape");
    return fieldsWriter(frameOf(made), made.fields, shapes);
  };
  if (named?.constructors.length === 1) return writerAt(0);
  const byTag: Writer[] = [];
  return (value, at) => {
    const tag = (value as Data)[0];
    byTag[tag] ??= writerAt(tag);
    return byTag[tag](value, at);
  };
}

type Part = { readonly lead: Words; readonly put: Writer };

function fieldsWriter(frame: Frame, fields: readonly Shape[], shapes: readonly NamedShape[]): Writer {
  const parts = fields.map((field, i): Part => ({ lead: wordsOf(leadOf(frame, i)), put: smallWriter(field, shapes) }));
  const close = wordsOf(fields.length === 0 ? frame.open + frame.close : frame.close);
  return (value, at) => {
    let end = at;
    for (let i = 0; i < parts.length; i++) {
      const { lead, put } = parts[i] as Part;
      end = put((value as Data)[i + 1] as Value, putWords(lead, end));
    }
    return putWords(close, end);
  };
}
