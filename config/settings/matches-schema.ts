/**
 * Checks a value against a JSON Schema. It knows the keywords that Juno's schemas use. A package for all of them would take 60 ms to load,
 * in every process.
 *
 *     matchesSchema({ type: "integer", minimum: 1 }, 3)    true
 */
export type Schema = {
  readonly type?: "null" | "boolean" | "number" | "integer" | "string" | "array" | "object";
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly anyOf?: readonly Schema[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly pattern?: string;
  readonly items?: Schema;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | false;
  readonly minProperties?: number;
};

const types: Readonly<Record<NonNullable<Schema["type"]>, (value: unknown) => boolean>> = {
  null: (value) => value === null,
  boolean: (value) => typeof value === "boolean",
  number: Number.isFinite,
  integer: Number.isInteger,
  string: (value) => typeof value === "string",
  array: Array.isArray,
  object: isObject,
};

export function matchesSchema(schema: Schema, value: unknown): boolean {
  if (schema.type !== undefined && !types[schema.type](value)) return false;
  if ("const" in schema && value !== schema.const) return false;
  if (schema.enum?.includes(value) === false) return false;
  if (schema.anyOf?.some((one) => matchesSchema(one, value)) === false) return false;
  if (typeof value === "number") return isWithin(value, schema.minimum, schema.maximum);
  if (typeof value === "string")
    return (
      isWithin(value.length, schema.minLength) &&
      (schema.pattern === undefined || new RegExp(schema.pattern, "u").test(value))
    );
  if (Array.isArray(value)) return hasItems(schema, value);
  return !isObject(value) || hasProperties(schema, value);
}

function isWithin(value: number, min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY): boolean {
  return value >= min && value <= max;
}

function hasItems({ items, minItems, maxItems }: Schema, value: readonly unknown[]): boolean {
  return (
    isWithin(value.length, minItems, maxItems) &&
    (items === undefined || value.every((one) => matchesSchema(items, one)))
  );
}

function hasProperties(schema: Schema, value: Readonly<Record<string, unknown>>): boolean {
  const { properties = {}, required = [], additionalProperties, minProperties } = schema;
  if (!isWithin(Object.keys(value).length, minProperties)) return false;
  if (!required.every((key) => Object.hasOwn(value, key))) return false;
  return Object.entries(value).every(([key, one]) => {
    const own = Object.hasOwn(properties, key) ? properties[key] : additionalProperties;
    return own === undefined || (own !== false && matchesSchema(own, one));
  });
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
