/**
 * Values of shapes with few parts, always the same ones, as bytes and with their weights.
 *
 * Usage: node [--disallow-code-generation-from-strings] test/hopper/run/print-shaped.ts
 */

import type { Shape } from "../../../hopper/ir/ir.ts";
import { encode, weigherFor } from "../../../hopper/run/codec/canonical.ts";
import { functionOfText } from "../../../hopper/run/compiler/function-of-text.ts";
import fc from "../../properties.ts";
import { baseShapes, namedShapes, valueOfShape } from "./shaped-values.ts";

const shape: Shape = {
  of: "tuple",
  items: [
    { of: "named", index: 0 },
    { of: "tuple", items: baseShapes },
    { of: "named", index: 1 },
  ],
};
/** Shapes without a choice between constructors, since those have no generated code. */
const straight: Shape = { of: "tuple", items: [{ of: "named", index: 0 }, ...baseShapes] };

const lines = [`straight ${functionOfText([], "return 0;") !== undefined}`];
for (const one of [shape, straight]) {
  for (const value of await fc.sample(valueOfShape(one), { numRuns: 500 })) {
    const bytes = Buffer.from(encode(value, one, namedShapes), "latin1").toString("hex");
    lines.push(`${weigherFor(one, namedShapes)(value)} ${bytes}`);
  }
}
process.stdout.write(lines.join("\n"));
