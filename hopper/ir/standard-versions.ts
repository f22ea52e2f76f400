/**
 * The versions of the standard modules that any client may publish from rules 3 on. Callers trust these paths, and a module can spend all that
 * its callers own. The list decides outcomes, so it changes only with the number of the rules.
 */
import type { IrModule } from "./ir.ts";

/** The first hash is that of version 0.3. A second is that of 0.2, or for `std/money/…` that on top of the `std/money` of 0.2. */
const versions: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    "std/coin": ["e91d6a1b54ff02495dd2d2db21e10a17a0541705f29537e4fc0e301fe33b0f12"],
    "std/money": [
      "3cd4cc0375c9fec5db6e3331828b61aabbc291e819dfbed3eb85df6c2eb077ad",
      "74c8241efb8083ff5abfaeba4f1715695cb2d8ed3edfe65a39eb4e768c069b89",
    ],
    "std/account": ["f94487cc955f436a3a40724e3506a4790376e79bae62b236fca9dac5272ee30e"],
    "std/auction": [
      "120176da3faf699310c9b5020da3e2b27cb02bac01c32a800eb38c205b06c8c8",
      "c6798981157f33b249856c892343582529930625fee5d274c6b7069e33bcbe0c",
    ],
    "std/escrow": [
      "68e25f878d67ce0da717f6d8689a7b0fff39bd394ed54db8cf1663702d9365aa",
      "28326cea1c8d6ba6795aca9b74124560038fafe30b41c6d8d4fe36b4651e1489",
    ],
    "std/lease": [
      "4754e46b5494e894dc2156424029fe8a3eeb43249ec19aa96a07d9bcb0c762c4",
      "e5a174d965d4d39172079917ba2ebac474d5653b915f7348528db818f8b9d8be",
    ],
    "std/mandate": ["e7f0a8cb20930fa2f64d9947e83903e166b317670c16ee913a60789f6c1333da"],
    "std/multisig": [
      "feafa21f2fcc7dbed00a24688b00bc4abde86bedb17a767cc60539423564cd5e",
      "4909f4844ee1216bfcd0fc03581fc4b9dc511a1843acf32382d251eece7ef1c9",
    ],
    "std/note": [
      "b2b0f1617fdaf209b114abc3b0149a1c58e27cb747fb10240b8c398dd19a3a1b",
      "101836b17d023c592ba43b6fddf9fc04b72731b9cc448f30290a6c63b24d4c89",
    ],
    "std/object": ["d98dd7cd8979912162bf1fff4bb0c1fae03983a0c91bbb1878dafa4b7beb46bd"],
    "std/roles": ["59a7867c645a43d3a7636478a8591fc551295e66529643fb45a4d72a5cff9868"],
    "std/route": ["aa19bc5bbc821d007b245fc267e640ccfd645a9a9b44b232e6644317f4062a1f"],
    "std/money/auction": [
      "6aa489fa9627bb72d26bb6abb7f594f8cd786fae215187ceb0030bfb3fe463ef",
      "2c8577de95e79edcc69f38c1091de53ede3e1abe104f85eda2ab45604b5c2d60",
    ],
    "std/money/escrow": [
      "e11a03bea63c44e1eb1edafd735312648cfa9a2ab44d1309945d9b6cbba929f4",
      "65f443234c266397873979bec39afb3730f73cf9d4ec4c7dd3474217af0b1eea",
    ],
    "std/money/mandate": [
      "cdb6a03f52decca90d6a8e5ef8cf222d71dadb4df8d08fbd56b663df74f10649",
      "febe3665948b939883c0c25cf30660c13c9f74670cf6fbb50d8a936e7ff521b6",
    ],
    "std/money/multisig": [
      "b7605a34983c742f14f248f5f7ba4c8977002bbea82bea08411b2416621bf844",
      "f9221eb62f864b020f5726791742c424fdac94eb5d7a427b6ea31f93cc45c36e",
    ],
    "std/money/note": [
      "c8728cf1a337c632161483eb11310166b44f5a2a2e863b49131c37ea6784a9f3",
      "fb6cab0b3044fdeff27d5e20c21628339148d0801e4391d098f027e05a0c8293",
    ],
    "std/money/route": [
      "a184fc7277c9817b22507106ad20c4fbd4323f4439a9a8ca5a4871061282f737",
      "32bd95770f9f37163038faa1058746de4f063a1c2d20fa958f5aae52935e77ac",
    ],
  }),
);

/** The versions of 0.4, where they differ or are new. */
const sinceRules4: ReadonlyMap<string, string> = new Map([
  ["std/account", "640bf154bf36d1de8ff61f4e33bdcbf79f25923a92b41ea1c2d90cec57c84d5b"],
  ["std/books", "ab214169d049ffff85542ef02ff98e4f9c67bca0f3e9675f826c38970591de2e"],
  ["std/deal", "88aa76a4acfab203d9d2f0bbe23bf73dfb198bc2c11786ec816574a2709b54e0"],
]);

/** The versions of 0.5. Their hashes cover the names of key columns, so listing them here changes no hash under older rules. */
const sinceRules5: ReadonlyMap<string, string> = new Map([
  ["std/books", "48053302f04e8f48e5962e07904ee1413a2f6fd2d9a556d7f262ca05c440d345"],
]);

/** The versions of 0.14, without `sealOf` and `cash`. Their hashes cover the names of key columns too. */
const sinceRules7: ReadonlyMap<string, string> = new Map([
  ["std/note", "cb54e6eea30dbae85bc652c5e53f2df694128b1bb5ad25895391e60044962cd4"],
  ["std/money/note", "a87324aec57f1f12ce40f90e4e809b43029c0ef0c51630ac893e7b7168021afe"],
]);

const laterVersions = [
  { since: 7, hashes: sinceRules7 },
  { since: 5, hashes: sinceRules5 },
  { since: 4, hashes: sinceRules4 },
] as const;

type Version = Pick<IrModule, "path" | "hash">;

/** The newest first; undefined if the path is not that of a standard module. */
function versionsOf(path: string, rules: number): readonly string[] | undefined {
  const newer = laterVersions.filter(({ since }) => rules >= since).flatMap(({ hashes }) => hashes.get(path) ?? []);
  return newer.length === 0 ? versions.get(path) : [...newer, ...(versions.get(path) ?? [])];
}

/** True for a standard module of any release. */
export function isStandard({ path, hash }: Version): boolean {
  return versionsOf(path, Number.POSITIVE_INFINITY)?.includes(hash) === true;
}

/** Before rules 7: true for other code under the path of a standard module. */
export function imitatesStandard({ path, hash }: Version, rules: number): boolean {
  return versionsOf(path, rules)?.includes(hash) === false;
}

/** From rules 7 on, a path below std/ begins with the newest standard module. So nobody can take the path of a future one either. */
export function mayBeginPath({ path, hash }: Version, rules: number): boolean {
  return rules < 7 || !path.startsWith("std/") || versionsOf(path, rules)?.[0] === hash;
}

/** The first rules that know this program's version of a standard module; 1 if all do. */
export function rulesOfStandard(path: string): number {
  return laterVersions.find(({ hashes }) => hashes.has(path))?.since ?? 1;
}

/** The modules whose oldest version lets one user harm another (docs/hopper/rules.md). */
const onceFaulty: ReadonlySet<string> = new Set(
  ["account", "auction", "books", "escrow", "lease", "multisig", "note"].map((name) => `std/${name}`),
);

export function hasFaultyVersion(path: string): boolean {
  return onceFaulty.has(path);
}

export function isFaulty({ path, hash }: Version): boolean {
  return hasFaultyVersion(path) && versionsOf(path, Number.POSITIVE_INFINITY)?.at(-1) === hash;
}

/** True for an earlier version of a standard module, from rules 3 on. */
export function isRenewable({ path, hash }: Version, rules: number): boolean {
  return rules >= 3 && (versionsOf(path, rules)?.indexOf(hash) ?? 0) > 0;
}

/** True if `old` is an earlier version of a standard module, and `next` is the newest one. */
export function renewsStandard(old: Version, next: Pick<IrModule, "hash">, rules: number): boolean {
  return isRenewable(old, rules) && versionsOf(old.path, rules)?.[0] === next.hash;
}

/** The key columns of the standard modules that have names, by the last part of the path and the table. They are the same in all versions. */
const columns: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    "auction.bids": ["id", "bidder"],
    "auction.used": ["id", "hidden"],
    "auction.shown": ["id", "bidder"],
    "books.books": ["name", "keeper"],
    "books.accounts": ["book", "name"],
    "books.debitable": ["book", "name"],
    "books.names": ["book", "number"],
    "books.postings": ["book", "ref"],
    "coin.purse": ["u", "a"],
    "deal.erased": ["deal", "party", "seal"],
    "lease.stock": ["org", "id"],
    "lease.ends": ["org", "id"],
    "mandate.funds": ["u", "owner"],
    "money.purse": ["u", "a"],
    "multisig.proposals": ["group", "id"],
    "note.claims": ["id", "seal"],
    "object.made": ["maker", "id"],
    "object.owned": ["maker", "id"],
    "roles.grants": ["org", "role", "who"],
    "roles.board": ["org", "id"],
    "route.terms": ["u", "via"],
  }),
);

/** The names of a table's key columns in a standard module; undefined for other modules. */
export function standardColumns(version: Version, table: string): readonly string[] | undefined {
  return isStandard(version) ? (columns.get(`${version.path.split("/").at(-1)}.${table}`) ?? ["key"]) : undefined;
}
