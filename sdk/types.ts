/** The JSON of a gateway. All numbers are below 2^53. Generated from gateway/http/schemas.ts by `npm run api`. */
import type { JsonValue, ModuleInterface } from "../hopper/json/interface.ts";
import type { Receipt } from "./check-receipt.ts";

/** One of the demo's accounts. */
export type Account = {
  readonly name: string;
  /** A fraction, such as 3%2. */
  readonly balance: string;
};

/** The balances of a book at the end of the day `at`, as of `index`. */
export type Balances = {
  readonly index: number;
  readonly book: Book;
  /** Present for a period, which ends with `at`. */
  readonly from?: string | null;
  readonly at: string | null;
  readonly balances: readonly {
    readonly account: string;
    /** For a period: the balance before it. `balance` is then the closing one. */
    readonly opening?: string;
    /** For a period: the sum of its positive legs. */
    readonly debits?: string;
    /** For a period: the sum of its negative legs. */
    readonly credits?: string;
    /** The part of `debits` that is reversed postings and their reversals, if the period has any. */
    readonly undoneDebits?: string;
    /** The same part of `credits`. */
    readonly undoneCredits?: string;
    /** With the book's decimals, such as -12.50. A debit is positive. */
    readonly balance: string;
    /** Absent with `depth`, like `floor`. */
    readonly owner?: JsonValue;
    /** The lowest balance that is allowed, if there is one. */
    readonly floor?: string;
    /** True if the owner has allowed debits by others. */
    readonly allowsDebits?: boolean;
  }[];
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** A book of std/books. Its keeper and its name identify it. */
export type Book = {
  readonly name: string;
  readonly keeper: JsonValue;
  /** The currency, such as USD. */
  readonly code: string;
  readonly decimals: number;
  /** Nothing more can be posted up to this day. */
  readonly closed: string | null;
  /** The number of its accounts. */
  readonly accounts: number;
  /** True if other keepers have since opened books of this name. */
  readonly isFirst?: boolean;
};

/** In the order of the commands. */
export type BatchResult = {
  readonly results: readonly (Result | Pending)[];
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** A command's result. */
export type Result = {
  /** The client whose key signed the command. */
  readonly client: number;
  /** The command's number, unique for this client. */
  readonly request: number;
  /** The command's log index. */
  readonly index: number;
  /** False if the ledger refused the command, which then changed nothing. */
  readonly ok: boolean;
  /** For people. */
  readonly text: string;
  /** The validators that agree; none if the gateway found the result in its copy of the log. */
  readonly nodes: readonly number[];
  readonly changes: readonly Change[];
  readonly gas?: number;
  /** The result of a call or a query. */
  readonly value?: JsonValue;
  /** Why a contract refused, and in which function. */
  readonly fault?: {
    readonly name: string;
    readonly where?: string;
  };
  /** The nodes left out a part of a very large outcome. */
  readonly cut?: true;
  readonly events?: readonly ContractEvent[];
  readonly rows?: readonly ChangedRow[];
  /** Rows and events are left out, and `changes` is empty: this request, or the first one with its key, asked for that. */
  readonly short?: true;
  /** Only from /v1/signed: what these validators signed. */
  readonly answers?: readonly string[];
  /** Only from /v1/signed: the envelope that took effect, if it is an earlier one with this key. */
  readonly signed?: string;
  /** Present if requested. If it is null, the answer is still valid. */
  readonly receipt?: Receipt | null;
  /** Why `receipt` is null. */
  readonly noReceipt?: string;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** One row that a command changed, as text; null where there was or is no row. */
export type Change = {
  readonly key: string;
  readonly before: string | null;
  readonly after: string | null;
};

/** An event that a call emitted. */
export type ContractEvent = {
  readonly module: string;
  readonly name: string;
  readonly fields: Readonly<Record<string, JsonValue>>;
};

/** One row of a contract that a command changed; null where there was or is none. */
export type ChangedRow = {
  readonly module: string;
  readonly table: string;
  /** An item for each column of the key. */
  readonly key: readonly JsonValue[];
  readonly before: JsonValue | null;
  readonly after: JsonValue | null;
};

/** A command without a result, which may still take effect. */
export type Pending = {
  readonly client: number;
  /** Null until the command is signed. */
  readonly request: number | null;
  readonly pending: true;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** The books, as of `index`. */
export type BookList = {
  readonly index: number;
  readonly books: readonly Book[];
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** A call of a published contract. */
export type Call = {
  /** The path of a published module, such as std/money. */
  readonly module: string;
  /** With `args`, the command's name. Without, a call in Hopper's notation. */
  readonly command: string;
  /** JSON values, by the names of the parameters. */
  readonly args?: Readonly<Record<string, unknown>>;
  /** The most gas that the call may use; default: 100000. */
  readonly gas?: number;
  /** Limits that hold whatever the module does. A text is written as purse[UNIT, ACCOUNT] >= -30. */
  readonly expect?: readonly (string | Expectation)[];
};

/** The account's row has to change by at least `least`, or the call changes nothing. */
export type Expectation = {
  /** Such as std/money.purse; without a path, a table of the called module. */
  readonly table: string;
  /** The first column of a two-column key. */
  readonly unit?: unknown;
  readonly account: unknown;
  readonly least: string | number;
};

/** A command, in one of three forms. */
export type CommandBody = {
  /** A command of the demo, such as CreateAccount Ann. */
  readonly command?: string;
  readonly call?: Call;
  /** A call or a policy that end users have signed. Needs rules 3. */
  readonly signed?: {
    /** In hex, like keys and signatures. */
    readonly command: string;
    /** The last log index at which it may run. */
    readonly until: number;
    readonly keys: readonly string[];
    readonly signatures: readonly (string | null)[];
  };
};

/** A committed log entry with its result. */
export type Entry = {
  readonly index: number;
  readonly term: number;
  readonly client: number;
  readonly request: number;
  /** The command as text. */
  readonly command: string;
  /** The entry was committed no later than this time, in RFC 3339. Absent for up to a second, and before rules 4. */
  readonly time?: string;
  /** Absent with `repeat`. */
  readonly ok?: boolean;
  readonly text?: string;
  readonly changes?: readonly Change[];
  /** The entry had no effect: its request was repeated or came too late. */
  readonly repeat?: true;
  /** With `typed`, like the fields below. Arguments that do not fit the command are a list of their bytes. */
  readonly call?: {
    readonly module: string;
    readonly command: string;
    readonly args: JsonValue;
  };
  /** The path of the module that this entry published or upgraded. */
  readonly published?: string;
  /** The keys whose authority the command had. */
  readonly signers?: readonly string[];
  readonly gas?: number;
  /** The result of a call or a query. */
  readonly value?: JsonValue;
  /** Why a contract refused, and in which function. */
  readonly fault?: {
    readonly name: string;
    readonly where?: string;
  };
  /** The nodes left out a part of a very large outcome. */
  readonly cut?: true;
  readonly events?: readonly ContractEvent[];
  readonly rows?: readonly ChangedRow[];
  /** The nodes left out events, or shortened a field of one. */
  readonly cutEvents?: true;
};

/** A posting in a book. */
export type FoundPosting = {
  /** The posting's log entry. */
  readonly index: number;
  /** When that entry was recorded, in RFC 3339. Absent for about a second. */
  readonly time?: string;
  /** The keys that signed it, as key:HASH. */
  readonly signers?: readonly string[];
  readonly ref: string;
  /** Such as 2016-03-31. */
  readonly day: string;
  readonly memo: string;
  readonly legs: readonly Leg[];
  /** The reference of the posting that this one reverses. */
  readonly reverses: string | null;
  readonly book: Book;
  readonly isReversed: boolean;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** A part of a posting. */
export type Leg = {
  readonly account: string;
  /** With the book's decimals, such as -12.50. A debit is positive. */
  readonly amount: string;
};

/** The postings of a book in a period, as of `index`. */
export type Journal = {
  readonly index: number;
  readonly book: Book;
  readonly from: string | null;
  readonly to: string | null;
  readonly postings: readonly JournalPosting[];
  /** The next page's `after`; null on the last page. */
  readonly next: string | null;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** A posting in a journal. */
export type JournalPosting = {
  /** The posting's log entry. */
  readonly index: number;
  /** When that entry was recorded, in RFC 3339. Absent for about a second. */
  readonly time?: string;
  /** The keys that signed it, as key:HASH. */
  readonly signers?: readonly string[];
  readonly ref: string;
  /** Such as 2016-03-31. */
  readonly day: string;
  readonly memo: string;
  readonly legs: readonly Leg[];
  /** The reference of the posting that this one reverses. */
  readonly reverses: string | null;
};

/** The newest version of a contract, as of `index`. */
export type PublishedModule = {
  readonly index: number;
  readonly path: string;
  readonly hash: string;
  readonly commands: readonly string[];
  readonly tables: readonly string[];
  readonly source: string;
  readonly interface: ModuleInterface;
};

/** A published contract, with its commands and tables as text. */
export type ModuleSummary = {
  readonly path: string;
  readonly hash: string;
  readonly commands: readonly string[];
  readonly tables: readonly string[];
};

/** A refusal (RFC 9457). */
export type Problem = {
  readonly status: number;
  readonly title: string;
  /** The mistake, and how to correct it. */
  readonly detail: string;
  readonly code:
    | "malformed"
    | "no-token"
    | "no-scope"
    | "foreign"
    | "unsigned"
    | "off"
    | "not-found"
    | "method"
    | "key-reused"
    | "stale"
    | "gone"
    | "too-large"
    | "refused"
    | "busy"
    | "too-fast"
    | "internal"
    | "no-quorum"
    | "full"
    | "read-only"
    | "behind"
    | "no-provider"
    | "no-partner";
  /** On the routes of commands. */
  readonly effect?: Effect;
  /** With `refused`. */
  readonly result?: Result;
  /** The progress so far of a batch, or of the earlier request with this key. */
  readonly results?: readonly (Result | Pending)[];
  /** The position of the malformed command in a batch, counted from 0. */
  readonly command?: number;
  /** The position of the mistake in a command's text, counted from 0. */
  readonly position?: number;
  /** With `gone` from /v1/signed. */
  readonly mayHaveTakenEffect?: boolean;
  /** From /v1/signed: the refusals that validators signed. */
  readonly answers?: readonly string[];
  /** From /v1/signed: the index of the configuration in force. */
  readonly configuration?: number;
  /** With `gone`: the first entry that the gateway has. */
  readonly first?: number;
  /** With `behind`: how far the gateway has read the log. */
  readonly applied?: number;
  readonly committed?: number | null;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** done: the command is in the log. never: it takes no effect unless it is sent again. unknown: ask again with the same key. */
export type Effect = "done" | "never" | "unknown";

/** An expression's value, as of `index`. */
export type QueryResult = {
  readonly index: number;
  /** False if the expression is wrong or faults. */
  readonly ok: boolean;
  /** For people. */
  readonly text: string;
  readonly gas?: number;
  /** The result of a call or a query. */
  readonly value?: JsonValue;
  /** Why a contract refused, and in which function. */
  readonly fault?: {
    readonly name: string;
    readonly where?: string;
  };
  /** The nodes left out a part of a very large outcome. */
  readonly cut?: true;
  /** Present if requested. If it is null, the answer is still valid. */
  readonly receipt?: Receipt | null;
  /** Why `receipt` is null. */
  readonly noReceipt?: string;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** The lines of an account in a period, as of `index`. */
export type Statement = {
  readonly index: number;
  readonly book: Book;
  readonly account: string;
  readonly from: string | null;
  readonly to: string | null;
  /** The balance before the whole period. */
  readonly opening: string;
  /** The balance after the whole period. */
  readonly closing: string;
  readonly lines: readonly StatementLine[];
  /** The next page's `after`; null on the last page. */
  readonly next: string | null;
  /** Each names a part of the request that was ignored. */
  readonly warnings?: readonly string[];
};

/** One leg of a posting. */
export type StatementLine = {
  /** The posting's log entry. */
  readonly index: number;
  /** When that entry was recorded, in RFC 3339. Absent for about a second. */
  readonly time?: string;
  /** The keys that signed it, as key:HASH. */
  readonly signers?: readonly string[];
  /** Such as 2016-03-31. */
  readonly day: string;
  readonly ref: string;
  readonly memo: string;
  /** The posting's other accounts. */
  readonly others: readonly string[];
  /** With the book's decimals, such as -12.50. A debit is positive. */
  readonly amount: string;
  /** The account's balance after this line. */
  readonly balance: string;
};

/** A reference that a book has. */
export type UsedReference = {
  readonly ref: string;
  readonly isReversed: boolean;
  /** Null if the gateway lacks its entry. */
  readonly posting: JournalPosting | null;
};

/** The party that this gateway is. */
export type DealCard = {
  readonly name: string | null;
  readonly principal: string;
  readonly partners: readonly DealParty[];
  /** The contracts that it allows. */
  readonly contracts: readonly {
    readonly path: string;
    readonly hash: string;
  }[];
  /** Why partners cannot reach it. */
  readonly failure?: string;
};

/** A party of a deal. Contracts know it by its principal. */
export type DealParty = {
  /** Null if this gateway has no card for it. */
  readonly name: string | null;
  readonly principal: string;
};

/** The items that a disclosure shows. */
export type DealChoice = {
  readonly step?: number;
  /** The seals of the step's documents to show. */
  readonly seals?: readonly string[];
  /** Shows the step's call and outcome, or the contract of step 0. */
  readonly call?: boolean;
  /** Instead of the other fields: shows the contract, and all calls and stored documents. */
  readonly all?: boolean;
};

/** An item that this gateway has erased. */
export type DealErasure = {
  readonly deal: string;
  readonly seal: string;
  /** The ledger has the declaration. Otherwise the gateway keeps trying. */
  readonly declared: boolean;
  /** Why the ledger does not have the declaration yet. */
  readonly reason?: string;
};

/** Deals in the order of their last changes. */
export type DealPage = {
  readonly deals: readonly DealState[];
  /** The next request's `after`; null if this page is empty. */
  readonly next: number | null;
  readonly warnings?: readonly string[];
};

/** A private deal. */
export type DealState = {
  readonly id: string;
  readonly parties: readonly DealParty[];
  readonly contract: {
    readonly path: string;
    readonly hash: string;
  } | null;
  /** behind: this gateway lacks steps. erased: by this party. lost: in a recovery of the cluster. */
  readonly state: "open" | "behind" | "erased" | "lost";
  /** The number of the last step. The opening is step 0. */
  readonly steps: number;
  readonly head: string | null;
  /** When this gateway last changed its copy, in milliseconds since 1970. */
  readonly changed: number;
  /** How recent this is, by the ledger. */
  readonly asOf?: {
    readonly index: number;
    readonly time: string;
  };
  /** The parties' declarations. The deal's id as `seal` stands for the whole deal. */
  readonly erasures: readonly {
    readonly by: DealParty;
    readonly seal: string;
    readonly time: string;
  }[];
  readonly warnings?: readonly string[];
};

/** All deals in which the ledger lists this party. */
export type DealRestoration = {
  readonly deals: readonly {
    readonly id: string;
    readonly state: "open" | "behind" | "erased" | "lost";
    readonly steps: number;
    /** The documents that no partner has sent. */
    readonly missingDocuments: number;
    /** The other parties, if all have erased what is missing. */
    readonly erasedBy?: readonly DealParty[];
    /** Stored seals that this party has declared erased. */
    readonly eraseAgain?: readonly string[];
  }[];
};

/** Steps in their order. */
export type DealStepPage = {
  readonly steps: readonly DealStep[];
  /** The next page's `from`; null at the end. */
  readonly next: number | null;
  readonly warnings?: readonly string[];
};

/** A step of a private deal that the ledger has accepted. */
export type DealStep = {
  readonly deal: string;
  readonly step: number;
  readonly head: string;
  readonly by: DealParty;
  /** The contract saw it as `now`. */
  readonly time: string;
  /** A log index at which the step had taken effect, for `atLeast`. */
  readonly index: number;
  /** A recovery of the cluster has undone the step. */
  readonly lost?: true;
  readonly call?: {
    readonly command: string;
    readonly args: JsonValue;
  };
  /** With `call`, like `gas`, `value`, `events` and `rows`. */
  readonly text?: string;
  readonly gas?: number;
  readonly value?: JsonValue;
  readonly events?: readonly ContractEvent[];
  readonly rows?: readonly ChangedRow[];
  /** Public. Each has `u`, `from`, `to` and `n`; `from` names an account of `by`. */
  readonly payments: readonly JsonValue[];
  readonly documents: readonly {
    readonly seal: string;
    readonly state: "stored" | "erased" | "missing";
    readonly name?: string;
    readonly type?: string;
    readonly bytes?: number;
  }[];
  /** Of the documents. */
  readonly seals: readonly string[];
  readonly warnings?: readonly string[];
};
