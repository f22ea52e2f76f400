/**
 * The standard layout of a module: indentation, spaces, blank lines, and lines of at most 100 columns. The author decides where lines end,
 * since a new line ends a statement; only lines that are too long are broken, inside brackets. Comments and tokens do not change, so the
 * module keeps its hash.
 */
import { closerOf, closers, declarationWords } from "../check/reader/recover.ts";
import { readTokens, type Token } from "../check/reader/tokens.ts";
import { breakLine, type Piece, widthMax, write } from "./break-line.ts";
import { spacedPieces } from "./space-tokens.ts";

type Line = {
  readonly tokens: readonly Token[];
  /** Includes the dashes; undefined if there is no comment. */
  readonly comment: string | undefined;
  /** True after a blank line. */
  readonly parted: boolean;
};

const unit = "  ";
/** Tokens after which a statement continues on the next line. */
const unfinished = new Set(
  "= => -> , || && == != < <= > >= ++ + - * / | then else or in by call expect as at signed".split(" "),
);
/** Words that continue the statement of the line before, except in `expect event`. */
const goingOn = new Set(["expect", "signed", "reads", "writes"]);

/** Undefined if the text has characters that start no token. */
export function formatModule(source: string): string | undefined {
  const { tokens, wrong } = readTokens(source);
  if (wrong.length > 0) return undefined;
  const lines = linesOf(source, tokens);
  const indents = indentsOf(lines);
  const text = lines.flatMap(({ tokens: line, comment, parted }, i) => {
    const indent = indents[i] ?? 0;
    const pieces: readonly Piece[] = spacedPieces(line, source);
    const remark = comment === undefined ? "" : line.length === 0 ? comment : `  ${comment}`;
    const room = widthMax - unit.length * indent;
    const broken = remark === "" ? breakLine(pieces, room) : [{ deeper: 0, text: write(pieces) + remark }];
    const written = broken.map((one) => `${unit.repeat(indent + one.deeper)}${one.text}`.trimEnd());
    return parted ? ["", ...written] : written;
  });
  return text.length === 0 ? "" : `${text.join("\n")}\n`;
}

function linesOf(source: string, tokens: readonly Token[]): Line[] {
  const lines: Line[] = [];
  let line: Token[] = [];
  let parted = false;
  const end = (comment?: string): void => {
    if (line.length === 0 && comment === undefined) return;
    lines.push({ tokens: line, comment, parted: parted && lines.length > 0 });
    line = [];
    parted = false;
  };
  let at = 0;
  for (const token of tokens) {
    const [behind = "", ...rows] = source.slice(at, token.span.start).split("\n");
    const remark = behind.trim();
    if (remark !== "" || rows.length > 0) end(remark === "" ? undefined : remark);
    for (const [i, row] of rows.entries()) {
      const comment = row.trim();
      if (comment !== "") end(comment);
      else if (i < rows.length - 1) parted = true;
    }
    at = token.span.end;
    if (token.kind !== "end") line.push(token);
  }
  end();
  return lines;
}

/** An open bracket, with the indentation of its line. */
type Open = { readonly indent: number; readonly branching: Branching };

/** For the statement that is under way inside a bracket: where lines with its `then` and `else` belong. */
type Branching = {
  /** The indentation for each `if` or `require` that still lacks its `else`. */
  readonly waiting: number[];
  /** That for any other `else`; and that of the last `then` or `else`. */
  other: number;
  last: number;
};

function startBranching(): Branching {
  return { waiting: [], other: 0, last: 0 };
}

const branchWords: ReadonlySet<string> = new Set(["then", "else"]);

/** Undefined unless the line starts with `then` or `else`, or follows one. */
function branchIndent(
  { waiting, other, last }: Branching,
  first: Token,
  before: Token | undefined,
): number | undefined {
  if (isWord(first, branchWords)) return waiting.at(-1) ?? other;
  return before !== undefined && isWord(before, branchWords) ? last + 1 : undefined;
}

/** Follows the brackets and branches of a line. What comes after a `=>` on it continues one level deeper. */
function passLine(tokens: readonly Token[], indent: number, open: Open[], outside: Branching): void {
  let arrowIn: Branching | undefined;
  for (const [i, { kind, text }] of tokens.entries()) {
    const branching = open.at(-1)?.branching ?? outside;
    const here = indent + (arrowIn === branching ? 1 : 0);
    if (kind === "symbol" && closerOf.has(text)) open.push({ indent, branching: startBranching() });
    else if (kind === "symbol" && closers.has(text)) open.pop();
    else if (text === "=>" && open.length > 0) {
      arrowIn = branching;
      branching.other = indent + 1;
    } else if (text === "if" || text === "require") {
      // `else if` goes on with the same chain.
      branching.waiting.push(Math.max(1, tokens[i - 1]?.text === "else" ? branching.last : here));
    } else if (text === "then") branching.last = branching.waiting.at(-1) ?? here;
    else if (text === "else") branching.last = branching.waiting.pop() ?? branching.other;
  }
}

function indentsOf(lines: readonly Line[]): number[] {
  const indents: number[] = [];
  const open: Open[] = [];
  const outside = startBranching();
  let previous: readonly Token[] = [];
  for (const [i, { tokens }] of lines.entries()) {
    const [first] = tokens;
    const before = previous.at(-1);
    if (first === undefined) {
      indents.push(commentIndent(lines, i, open));
      continue;
    }
    const closing = tokens.findIndex(({ text, kind }) => kind !== "symbol" || !closers.has(text));
    const leading = closing < 0 ? tokens.length : closing;
    let indent = 0;
    if (leading > 0) indent = open[open.length - leading]?.indent ?? 0;
    else {
      const inside = open.at(-1);
      const base = inside === undefined ? (startsDeclaration(first) ? 0 : 1) : inside.indent + 1;
      const isTail = isWord(first, goingOn) && tokens[1]?.text !== "event";
      const goesOn = goesOnFrom(before) || isTail || (first.text === "call" && waitsForCall(previous));
      const isBody = inside === undefined && before?.text === "=" && endsHeader(lines, i);
      const isDeeper = goesOn && !isBody && !endsItem(before, inside);
      const branching = inside?.branching ?? outside;
      const ofBranch = base === 0 ? undefined : branchIndent(branching, first, before);
      indent = Math.max(base, ofBranch ?? (isDeeper && base > 0 ? base + 1 : base));
      if (ofBranch === undefined && !isDeeper) {
        branching.waiting.length = 0;
        branching.other = indent;
      }
    }
    indents.push(indent);
    passLine(tokens, indent, open, outside);
    previous = tokens;
  }
  return indents;
}

function isWord({ kind, text }: Token, words: ReadonlySet<string>): boolean {
  return kind === "word" && words.has(text);
}

const givens: ReadonlySet<string> = new Set(["as", "at"]);

/** True for a test step that names its signers or its time, but no call yet. */
function waitsForCall(line: readonly Token[]): boolean {
  const [first] = line;
  return first !== undefined && isWord(first, givens) && line.every(({ text }) => text !== "call" && text !== "expect");
}

function goesOnFrom(before: Token | undefined): boolean {
  return before !== undefined && before.kind !== "text" && unfinished.has(before.text);
}

/** True if the token before is a comma that ends an item inside brackets. */
function endsItem(before: Token | undefined, inside: Open | undefined): boolean {
  return inside !== undefined && before?.text === ",";
}

function startsDeclaration({ kind, text }: Token): boolean {
  return kind === "word" && (text === "module" || declarationWords.has(text));
}

/** True if the lines above contain only the head of a declaration, so that its body starts here. */
function endsHeader(lines: readonly Line[], at: number): boolean {
  let depth = 0;
  for (let i = at - 1; i >= 0; i--) {
    const { tokens } = lines[i] ?? { tokens: [] };
    const [first] = tokens;
    for (const { kind, text } of tokens)
      if (kind === "symbol") depth += closers.has(text) ? 1 : closerOf.has(text) ? -1 : 0;
    if (first !== undefined && startsDeclaration(first)) {
      return (
        depth === 0 &&
        lines
          .slice(i, at)
          .flatMap((one) => one.tokens)
          .filter(isEqualsOutside()).length === 1
      );
    }
  }
  return false;
}

/** Returns a function that takes one token after another, and tells whether it is a `=` outside of all brackets. */
function isEqualsOutside(): (token: Token) => boolean {
  let depth = 0;
  return ({ kind, text }) => {
    if (kind !== "symbol") return false;
    if (closerOf.has(text)) depth++;
    else if (closers.has(text)) depth--;
    return text === "=" && depth === 0;
  };
}

/** A comment is indented like the next line, or like the lines inside if that only closes a bracket. */
function commentIndent(lines: readonly Line[], at: number, open: readonly Open[]): number {
  const inside = open.at(-1);
  if (inside !== undefined) return inside.indent + 1;
  const next = lines.slice(at + 1).find(({ tokens }) => tokens.length > 0)?.tokens[0];
  return next === undefined || startsDeclaration(next) ? 0 : 1;
}
