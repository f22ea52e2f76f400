/** Finds what a text may mean: an entry's index, a posting's reference or memo, an account, a book, a member, a contract, or a hash. */
import { GatewayError } from "../../sdk/errors.ts";
import type { Book, Journal, JournalPosting, ModuleSummary } from "../../sdk/types.ts";
import { readIndex } from "./address.ts";
import type { Api, Member } from "./api.ts";
import { messageOf } from "./format.ts";

export type Hit =
  | { readonly kind: "entry"; readonly index: number; readonly command: string }
  | { readonly kind: "posting"; readonly book: Book; readonly posting: JournalPosting }
  | { readonly kind: "account"; readonly book: Book; readonly account: string; readonly balance: string }
  | { readonly kind: "demo"; readonly account: string; readonly balance: string }
  | { readonly kind: "book"; readonly book: Book }
  | { readonly kind: "member"; readonly member: Member }
  | { readonly kind: "contract"; readonly module: ModuleSummary }
  | { readonly kind: "table"; readonly table: string };

/** `problems` say where the search could not look. */
export type Found = {
  readonly hits: readonly Hit[];
  readonly books: readonly Book[];
  readonly problems: readonly string[];
};

/** Each book takes up to three requests. */
const booksMax = 50;
const postingsMax = 20;
/** A shorter number is a part of too many references, so it only means an entry. */
const digitsMin = 3;

export async function search(api: Api, members: readonly Member[], text: string): Promise<Found> {
  const problems = new Set<string>();
  const tried = <T>(asked: Promise<readonly T[]>): Promise<readonly T[]> =>
    asked.catch((error: unknown) => {
      if (!(error instanceof GatewayError && ["not-found", "off"].includes(error.code))) problems.add(messageOf(error));
      return [];
    });
  const books = await tried(api.ledger.books.list().then((list) => list.books));
  if (books.length > booksMax)
    problems.add(`Only the first ${booksMax} books were searched. Open a book to search it.`);
  const searched = books.slice(0, booksMax);
  const groups = await Promise.all(
    [entryHits(api, text), ...searched.map((book) => exactHits(api, book, text))]
      .concat([Promise.resolve(nameHits(members, books, text)), contractHits(api, text), demoHits(api, text)])
      .concat(searched.map((book) => accountHits(api, book, text)))
      .map(tried),
  );
  const hits = groups.flat();
  // A whole reference leads straight to its entry, without a search through all postings.
  const isExact = hits.some(({ kind }) => kind === "posting" || (kind === "entry" && text.length < digitsMin));
  const partial = isExact
    ? []
    : await Promise.all(searched.map((book) => tried(journalHits(api, book, text, problems))));
  return { hits: [...hits, ...partial.flat()], books, problems: [...problems] };
}

function contains(name: string, text: string): boolean {
  return name.normalize("NFC").toLowerCase().includes(text.normalize("NFC").toLowerCase());
}

/** The console shows hashes cut, so their first digits are enough. */
function beginsHash(hash: string, text: string): boolean {
  const digits = /^(?:key:|0x|#)?([\da-f]{8,64})…?$/.exec(text.toLowerCase())?.[1];
  return digits !== undefined && hash.replace(/^(key:|0x)/, "").startsWith(digits);
}

async function entryHits({ ledger }: Api, text: string): Promise<Hit[]> {
  const index = readIndex(text.replace(/^#/, ""));
  const [entry] = index === undefined ? [] : await ledger.entries(index, 1);
  return entry !== undefined && entry.index === index ? [{ kind: "entry", index, command: entry.command }] : [];
}

async function exactHits({ ledger }: Api, book: Book, text: string): Promise<Hit[]> {
  return [{ kind: "posting", book, posting: await ledger.books.posting(book.name, text, { keeper: book.keeper }) }];
}

async function journalHits(api: Api, book: Book, search: string, problems: Set<string>): Promise<Hit[]> {
  const { postings, next } = await api.book<Journal>(book.name, "journal", {
    keeper: book.keeper,
    search,
    limit: postingsMax,
  });
  if (next !== null)
    problems.add(`The book ${book.name} may have more such postings. Open its journal to search all of it.`);
  return postings.map((posting) => ({ kind: "posting", book, posting }));
}

/** A key finds the accounts that it owns. */
async function accountHits({ ledger }: Api, book: Book, text: string): Promise<Hit[]> {
  const isKey = /^(key:)?[\da-f]{64}$|^key:[\da-f]{8,}…?$/i.test(text);
  const { balances } = await ledger.books.balances(book.name, { keeper: book.keeper, search: isKey ? "" : text });
  return balances
    .filter(
      ({ account, owner }) =>
        !isKey || contains(account, text) || (typeof owner === "string" && beginsHash(owner, text)),
    )
    .sort((a, b) => Number(b.account === text) - Number(a.account === text))
    .map(({ account, balance }) => ({ kind: "account", book, account, balance }));
}

async function demoHits({ ledger }: Api, text: string): Promise<Hit[]> {
  const found = (await ledger.accounts()).filter(({ name }) => contains(name, text));
  return found.map(({ name, balance }) => ({ kind: "demo", account: name, balance }));
}

function nameHits(members: readonly Member[], books: readonly Book[], text: string): Hit[] {
  const isMeant = ({ name, principal, key = principal, former }: Member): boolean =>
    contains(name, text.replace(/^@/, "")) || [key, ...former].some((one) => beginsHash(one, text));
  return [
    ...members.filter(isMeant).map((member): Hit => ({ kind: "member", member })),
    ...books.filter(({ name }) => contains(name, text)).map((book): Hit => ({ kind: "book", book })),
  ];
}

async function contractHits(api: Api, text: string): Promise<Hit[]> {
  return (await api.modules()).flatMap((module): Hit[] => {
    if (contains(module.path, text) || beginsHash(module.hash, text)) return [{ kind: "contract", module }];
    const tables = module.tables.map((declared) => `${module.path}.${/^\w*/.exec(declared)?.[0]}`);
    return tables.filter((table) => contains(table, text)).map((table) => ({ kind: "table", table }));
  });
}
