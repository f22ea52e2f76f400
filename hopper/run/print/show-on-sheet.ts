/**
 * Prints values straight into the bytes of the sheet, with the same text as show.ts. Small records, which most values are, need no
 * string; show.ts prints all other values and unusual parts.
 */
import type { NamedShape, Shape } from "../../ir/ir.ts";
import { hasFewParts } from "../codec/few-parts.ts";
import { type OfShape, perShape } from "../codec/per-shape.ts";
import { type Bytes, type Data, principal, type Value } from "../value.ts";
import {
  full,
  putHex,
  putInteger,
  putKeyHex,
  putPlainQuoted,
  putString,
  putWords,
  type Words,
  wordsOf,
} from "./sheet.ts";
import { type Frame, frameOf, leadOf, showKeyUpTo, showUpTo, tupleFrame } from "./show.ts";

/** Writes the whole text of a value at an offset of the sheet, and returns its end or `full`. */
export type Put = (value: Value, at: number) => number;

export function putterOf(shape: Shape, shapes: readonly NamedShape[]): Put {
  return hasFewParts(shape, shapes) ? smallPutter(shape, shapes) : generalPutter(shape, shapes, showUpTo);
}

/** The same for a table's key, as in `showKeyUpTo`. */
export function keyPutterOf(shape: Shape, shapes: readonly NamedShape[]): Put {
  if (!hasFewParts(shape, shapes)) return generalPutter(shape, shapes, showKeyUpTo);
  if (shape.of !== "tuple") return smallPutter(shape, shapes);
  return fieldsPutter({ open: "", labels: [], close: "" }, shape.items, shapes);
}

function generalPutter(shape: Shape, shapes: readonly NamedShape[], show: typeof showUpTo): Put {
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

function generalOf(of: "Int" | "Text" | "Principal"): Put {
  return generalPutter({ of }, [], showUpTo);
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

const smallPutter: OfShape<Put> = perShape(newSmallPutter);

function newSmallPutter(shape: Shape, shapes: readonly NamedShape[]): Put {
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
      return fieldsPutter(tupleFrame, shape.items, shapes);
    case "named":
      return namedPutter(shapes[shape.index], shapes);
    default:
      return generalPutter(shape, shapes, showUpTo);
  }
}

/** Each constructor's function is built for its first value: a type may have thousands of them. */
function namedPutter(named: NamedShape | undefined, shapes: readonly NamedShape[]): Put {
  const putterAt = (tag: number): Put => {
    const made = named?.constructors[tag];
    if (made === undefined) throw new Error("assert: a value has the constructors of its shape");
    return fieldsPutter(frameOf(made), made.fields, shapes);
  };
  if (named?.constructors.length === 1) return putterAt(0);
  const byTag: Put[] = [];
  return (value, at) => {
    const tag = (value as Data)[0];
    byTag[tag] ??= putterAt(tag);
    return byTag[tag](value, at);
  };
}

type Part = { readonly lead: Words; readonly put: Put };

function fieldsPutter(frame: Frame, fields: readonly Shape[], shapes: readonly NamedShape[]): Put {
  const parts = fields.map((field, i): Part => ({ lead: wordsOf(leadOf(frame, i)), put: smallPutter(field, shapes) }));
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
