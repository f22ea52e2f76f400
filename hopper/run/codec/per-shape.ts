/** Builds a function once for each shape. All uses of a named type share one, so its cost does not grow with their number. */
import type { NamedShape, Shape } from "../../ir/ir.ts";

/** `shapes` are those of one module and never change. */
export type OfShape<T> = (shape: Shape, shapes: readonly NamedShape[]) => T;

export function perShape<T>(make: OfShape<T>): OfShape<T> {
  const byModule = new WeakMap<readonly NamedShape[], WeakMap<Shape | NamedShape, T>>();
  return (shape, shapes) => {
    let known = byModule.get(shapes);
    if (known === undefined) {
      known = new WeakMap();
      byModule.set(shapes, known);
    }
    const key = shape.of === "named" ? (shapes[shape.index] ?? shape) : shape;
    let made = known.get(key);
    if (made === undefined) {
      made = make(shape, shapes);
      known.set(key, made);
    }
    return made;
  };
}
