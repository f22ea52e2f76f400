/** Expressions of a wanted type, which check wherever they stand: each is one atom, and types that nobody asks for are written. */
import { type Parts, special } from "./generated-forms.ts";
import { freshName, lambdaScope, type Named, type Scope, type TableHead, withLocals } from "./generated-scope.ts";
import { type BaseName, base, bool, dataType, isSame, listOf, maybeOf, type Type, textOf } from "./generated-types.ts";

/** An expression whose type is clear in any position. */
export function typed(scope: Scope, type: Type, deep: number): string {
  const { making } = scope;
  const text = textOf(type);
  const name = making.typed.get(text) ?? `as${making.typed.size}`;
  making.typed.set(text, name);
  return `${name}(${expression(scope, type, deep)})`;
}

export function expression(scope: Scope, type: Type, deep: number): string {
  const { tape } = scope.making;
  if (deep <= 0) return leaf(scope, type);
  switch (tape.below(5)) {
    case 0:
    case 1:
      return leaf(scope, type, deep);
    case 2:
    case 3:
      return (special(partsOf(scope, deep - 1), type) ?? general(scope, type, deep - 1)) || leaf(scope, type);
    default:
      return general(scope, type, deep - 1);
  }
}

function partsOf(scope: Scope, deep: number): Parts {
  return {
    scope,
    tape: scope.making.tape,
    of: (type, where = scope) => typed(where, type, deep),
    plain: (type, where) => expression(where, type, deep - 1),
  };
}

function leaf(scope: Scope, type: Type, deep = 0): string {
  const { tape } = scope.making;
  const locals = scope.locals.filter((one) => isSame(one.type, type));
  return locals.length > 0 && tape.below(4) > 0 ? tape.of(locals).name : literal(scope, type, deep);
}

const literals: Readonly<Record<BaseName, readonly string[]>> = {
  Nat: ["0", "1", "2", "3", "7", "255", "1_000", "9007199254740991", "9007199254740992", "18446744073709551616"],
  Int: ["0", "1", "(-1)", "5", "(-7)", "(-9007199254740991)", "(-9007199254740992)", "4294967296", "(-2147483648)"],
  Rat: ["0%1", "1%2", "(-1%3)", "0.25", "7%1", "(-5%2)", "9007199254740993%9007199254740991"],
  Bool: ["true", "false"],
  Text: ['""', '"a"', '"__proto__"', '"\u{1F600}"', '"\uFFFD"', '"b\\n"', '"constructor"'],
  Bytes: ['0x""', '0x"00"', '0x"ff00"', '0x"7f"'],
  Id: ['id(0x"00")', 'id(0x"01")'],
  Principal: ['key("alice")', 'key("bob")', 'atLeast(1, [key("alice"), key("bob")])', 'role(key("bob"), "r")'],
  Time: ["1970-01-01T00:00Z", "2026-11-23T00:00Z"],
  Duration: ["seconds(1)", "days(30)"],
};

function literal(scope: Scope, type: Type, deep: number): string {
  const { tape } = scope.making;
  const inner = (of: Type): string => expression(scope, of, deep - 1);
  switch (type.kind) {
    case "base":
      return tape.of(literals[type.name]);
    case "list":
      return `[${tape.times(0, 3, () => inner(type.of)).join(", ")}]`;
    case "maybe":
      return tape.below(3) === 0 ? "Nothing" : `Just(${inner(type.of)})`;
    case "map":
      return deep > 0 && tape.below(2) === 1
        ? `insert(${inner(type)}, ${inner(type.first)}, ${inner(type.second)})`
        : "emptyMap()";
    case "result":
      return tape.below(2) === 0 ? `Ok(${inner(type.first)})` : `Err(${inner(type.second)})`;
    case "tuple":
      return `(${type.items.map(inner).join(", ")})`;
    case "data": {
      const made = deep > 0 ? tape.of(type.data.constructors) : type.data.constructors[0];
      const { name = "", fields = [], named = false } = made ?? {};
      if (fields.length === 0) return name;
      if (!named || tape.below(2) === 0) return `${name}(${fields.map((f) => inner(f.type)).join(", ")})`;
      return `${name} { ${fields.map((f) => `${f.name} = ${inner(f.type)}`).join(", ")} }`;
    }
    case "function":
      return lambda(scope, type, deep - 1);
  }
}

function lambda(scope: Scope, type: Extract<Type, { kind: "function" }>, deep: number): string {
  const params = type.params.map((one): Named => ({ name: freshName(scope.making), type: one }));
  const inner = withLocals(lambdaScope(scope), ...params);
  return `((${params.map(({ name }) => name).join(", ")}) => ${expression(inner, type.result, deep)})`;
}

const faults = ["Refused", "Absent", "Other"];

/** Forms that work for every type. */
function general(scope: Scope, type: Type, deep: number): string {
  const { making } = scope;
  const { tape } = making;
  const of = (inner: Type, where = scope): string => expression(where, inner, deep);
  const some = (): Type => dataType(tape, making.data, 1);
  const local = (one: Type): Named => ({ name: freshName(making), type: one });
  if (making.hasRules4 && tape.below(3) === 2) return formOfRules4(scope, type, deep);
  switch (tape.below(14)) {
    case 0:
      return `(if ${of(bool)} then ${of(type)} else ${of(type)})`;
    case 1: {
      const bound = local(some());
      return `{\nlet ${bound.name} : ${textOf(bound.type)} = ${of(bound.type)}\n${of(type, withLocals(scope, bound))}\n}`;
    }
    case 2: {
      const bound = local(some());
      const just = of(type, withLocals(scope, bound));
      return `(match ${typed(scope, maybeOf(bound.type), deep)} { Nothing => ${of(type)}, Just(${bound.name}) => ${just} })`;
    }
    case 3:
      return matchList(scope, type, deep);
    case 4:
      return matchData(scope, type, deep);
    case 5: {
      const item = local(some());
      const acc = local(type);
      const body = of(type, withLocals(scope, item, acc));
      const list = typed(scope, listOf(item.type), deep);
      return `(for ${item.name} in ${list}, ${acc.name} = ${typed(scope, type, deep)} { ${body} })`;
    }
    case 6:
      return call(scope, type, deep) ?? of(type);
    case 7:
      return `give(() => ${of(type, lambdaScope(scope))})`;
    case 8: {
      const bound = local(some());
      const body = of(type, withLocals(lambdaScope(scope), bound));
      return `${tape.one("apply", "lib.apply", "lib.once1")}(${typed(scope, bound.type, deep)}, (${bound.name}) => ${body})`;
    }
    case 9:
      return tape.below(3) === 2 ? `(fail ${tape.of(faults)})` : of(type);
    case 10:
      return `(${typed(scope, maybeOf(type), deep)} else ${tape.of(faults)})`;
    case 11: {
      const items = [local(some()), local(some())];
      const tuple: Type = { kind: "tuple", items: items.map((one) => one.type) };
      const names = items.map(({ name }) => name).join(", ");
      return `{\nlet (${names}) = ${typed(scope, tuple, deep)}\n${of(type, withLocals(scope, ...items))}\n}`;
    }
    case 12:
      return matchLiteral(scope, type, deep);
    default:
      return row(scope, type, deep) ?? field(scope, type) ?? of(type);
  }
}

function formOfRules4(scope: Scope, type: Type, deep: number): string {
  const { making } = scope;
  const { tape } = making;
  const of = (inner: Type, ...locals: Named[]): string => expression(withLocals(scope, ...locals), inner, deep);
  const local = (one: Type): Named => ({ name: freshName(making), type: one });
  const [first, acc] = [local(dataType(tape, making.data, 1)), local(type)];
  const table = scope.form === "act" && making.tables.length > 0 ? tape.of(making.tables) : undefined;
  const choice = tape.below(table === undefined ? 4 : 8);
  if (choice === 0) return `(${typed(scope, maybeOf(type), deep)} or ${of(type)})`;
  if (choice === 1) {
    const on = typed(scope, { kind: "result", first: first.type, second: first.type }, deep);
    return `(match ${on} { Ok(${first.name}) | Err(${first.name}) => ${of(type, first)} })`;
  }
  if (choice === 2) {
    const on = `int(${of(base("Nat"))}), abs(${typed(scope, base("Rat"), deep)}) < 1`;
    return `(match ${on} { 0 | 1 | -7, true | false => ${of(type)}, _, _ => ${of(type)} })`;
  }
  if (table === undefined || choice === 3) {
    const pairs = typed(scope, listOf({ kind: "tuple", items: [first.type, bool] }), deep);
    const start = `(${typed(scope, type, deep)}, 2027-01-04T12:00:30.5Z)`;
    const body = `{ (${typed(withLocals(scope, first, acc), type, deep)}, 1970-01-01T00:00:01Z) }`;
    return `(match (for (${first.name}, _) in ${pairs}, (${acc.name}, _) = ${start} ${body}) { (last, _) => last })`;
  }
  const row = local(table.value);
  if (choice === 4)
    return `(match find ${table.name}[${keyOf(scope, table, deep)}] { Just(${row.name}) => ${of(type, row)}, _ => ${of(type)} })`;
  const least = table.keys.findLastIndex((key) => !isOrdered(key)) + 1;
  const prefix = keyOf(scope, { ...table, keys: table.keys.slice(0, Math.max(least, tape.below(2))) }, deep);
  const key = local(table.keys.length === 1 ? (table.keys[0] ?? bool) : { kind: "tuple", items: table.keys });
  const after = tape.below(2) === 0 ? "" : `after ${typed(scope, key.type, deep)} `;
  const rows = `scan ${table.name}[${prefix}] ${after}${tape.one("", "down ")}limit ${tape.one(5, 1, 0)}`;
  const read = `let ${row.name} = ${tape.one("get", "take")} ${table.name}[${key.name}]`;
  return `(for ${key.name} in ${rows}, ${acc.name} = ${typed(scope, type, deep)} {\n${read}\n${of(type, key, row, acc)}\n})`;
}

/** Whether a scan can certainly order a column. */
function isOrdered(type: Type): boolean {
  if (type.kind === "tuple") return type.items.every(isOrdered);
  return type.kind === "base" ? type.name !== "Rat" : !/Int|Rat|Time|D/.test(textOf(type));
}

function matchList(scope: Scope, type: Type, deep: number): string {
  const { making } = scope;
  const { tape } = making;
  const of = dataType(tape, making.data, 1);
  const [first, second, rest] = ["x", "x", "r"].map((start) => freshName(making, start)) as [string, string, string];
  const head: Named = { name: first, type: of };
  const tail: Named = { name: rest, type: listOf(of) };
  const cases = [`[] => ${expression(scope, type, deep)}`];
  if (tape.below(2) === 1) cases.push(`[${first}] => ${expression(withLocals(scope, head), type, deep)}`);
  // Rules 4 refuse a last case that is never reached.
  if (tape.below(2) === 1 && !(making.hasRules4 && cases.length === 2)) {
    const two = withLocals(scope, head, { name: second, type: of }, tail);
    cases.push(`[${first}, ${second}, ..${rest}] => ${expression(two, type, deep)}`);
  }
  cases.push(`[${first}, ..${rest}] => ${expression(withLocals(scope, head, tail), type, deep)}`);
  return `(match ${typed(scope, listOf(of), deep)} { ${cases.join(", ")} })`;
}

function matchData(scope: Scope, type: Type, deep: number): string {
  const { making } = scope;
  const { tape } = making;
  if (making.data.length === 0) return expression(scope, type, deep);
  const data = tape.of(making.data);
  const skipped = data.constructors.length > 1 && tape.below(3) === 2 ? tape.below(data.constructors.length) : -1;
  const cases = data.constructors.flatMap((made, i) => {
    if (i === skipped) return [];
    const fields = made.fields.map((f): Named => ({ name: freshName(making), type: f.type }));
    const inner = made.named
      ? `${made.name} { ${fields.map((f, n) => `f${n} = ${f.name}`).join(", ")} }`
      : `${made.name}${fields.length === 0 ? "" : `(${fields.map((f) => f.name).join(", ")})`}`;
    return [`${inner} => ${expression(withLocals(scope, ...fields), type, deep)}`];
  });
  if (skipped >= 0) cases.push(`_ => ${expression(scope, type, deep)}`);
  return `(match ${typed(scope, { kind: "data", data }, deep)} { ${cases.join(", ")} })`;
}

function matchLiteral(scope: Scope, type: Type, deep: number): string {
  const { making } = scope;
  const { tape } = making;
  const name = tape.one<BaseName>("Nat", "Int", "Text", "Bool");
  const bound: Named = { name: freshName(making), type: base(name) };
  const written = tape.of(literals[name]).replace(/[()]/g, "");
  const other = tape.below(2) === 0 ? bound.name : "_";
  const rest = other === "_" ? scope : withLocals(scope, bound);
  const second = typed(scope, bool, deep);
  if (tape.below(2) === 0)
    return `(match ${typed(scope, bound.type, deep)} { ${written} => ${expression(scope, type, deep)}, ${other} => ${expression(rest, type, deep)} })`;
  const cases = [
    `${written}, true => ${expression(scope, type, deep)}`,
    `_, false => ${expression(scope, type, deep)}`,
    `${other}, _ => ${expression(rest, type, deep)}`,
  ];
  return `(match ${typed(scope, bound.type, deep)}, ${second} { ${cases.join(", ")} })`;
}

/** Calls an existing function, or a local that is a function. */
function call(scope: Scope, type: Type, deep: number): string | undefined {
  const { tape, functions } = scope.making;
  const known = functions.filter(({ form, result }) => {
    if (form === "proc" && scope.form !== "act") return false;
    if (form === "rec fn" && scope.form === "fn") return false;
    return isSame(result, type);
  });
  const locals = scope.locals.flatMap(({ name, type: one }) => {
    return one.kind === "function" && isSame(one.result, type) ? [{ name, params: one.params }] : [];
  });
  const all = [...known, ...locals];
  if (all.length === 0) return undefined;
  const { name, params } = tape.of(all);
  return `${name}(${params.map((one) => expression(scope, one, deep)).join(", ")})`;
}

export function keyOf(scope: Scope, { keys }: TableHead, deep: number): string {
  return keys.map((one) => expression(scope, one, Math.min(deep, 1))).join(", ");
}

function row(scope: Scope, type: Type, deep: number): string | undefined {
  const { tape, tables } = scope.making;
  const known = scope.form === "act" ? tables.filter(({ value }) => isSame(value, type)) : [];
  if (known.length === 0) return undefined;
  const table = tape.of(known);
  const access = `${tape.one("get", "take")} ${table.name}[${keyOf(scope, table, deep)}]`;
  return tape.below(2) === 0
    ? `(${access} or ${expression(scope, type, deep)})`
    : `(${access} else ${tape.of(faults)})`;
}

/** A field of an existing record. */
function field(scope: Scope, type: Type): string | undefined {
  const found = scope.locals.flatMap(({ name, type: of }) => {
    if (of.kind !== "data" || of.data.constructors.length !== 1) return [];
    const [only] = of.data.constructors;
    if (only === undefined || !only.named) return [];
    return only.fields.filter((f) => isSame(f.type, type)).map((f) => `${name}.${f.name}`);
  });
  return found.length === 0 ? undefined : scope.making.tape.of(found);
}
