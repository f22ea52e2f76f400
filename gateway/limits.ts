/**
 * Limits of the gateway, so that no caller can use up its memory or time. Its waits for nodes and for the replica are
 * given at `timeoutScale` 1.
 */

export const bodyBytesMax: number = 1024 * 1024;
/** Values of a body that are checked against a schema; those inside `args` do not count. A full batch may have 30 for each command. */
export const bodyValuesMax = 30_000;
/** Far more than valid arguments have. */
export const bodyDepthMax = 1_000;
export const objectFieldsMax = 10_000;
/** Objects, arrays and fields in one body. A full batch may have 60 for each command. */
export const bodyPartsMax = 60_000;
/** Items of all arrays and objects in one body: more than the arguments of one command can have. */
export const bodyItemsMax = 120_000;
/** Different unknown fields in the objects of one kind, and parameters of one request. */
export const unknownNamesMax = 256;
/** Of the header `Juno-Warnings`: nginx refuses an answer whose headers have more than 4 KiB. */
export const warningsHeaderBytesMax = 2_000;
export const headerBytesMax: number = 16 * 1024;
/** From a request's first byte to its last, unless `idleSeconds` is longer. */
export const requestMs = 30_000;
/** The pause after a failed start with a new key or state. An attempt may take half a second of a processor. */
export const restartMs = 3_000;
/** Files that are kept free for the connections to nodes and partners. */
export const outgoingFiles = 32;
/** Open streams, which are answers without an end. */
export const streamsMax = 256;

/** How often the configuration is looked at while no request comes. A revoked caller's streams end within this time. */
export const callersLookMs = 250;
/** The keys of an OIDC provider are fetched again after this time, so a key that it has withdrawn is accepted for at most as long. */
export const providerKeysMs = 300_000;
/** While the provider is down, its last keys stay in use up to this age. */
export const providerOutageMs = 3_600_000;
/** The least time between two fetches, and the longest that one may take. */
export const providerPauseMs = 1_000;
export const providerTimeoutMs = 5_000;
/** How far the provider's clock may run ahead. */
export const providerSkewSeconds = 60;
/** How often the files of the certificate for https are checked. */
export const certificateLookMs = 1_000;

/** The body of a request for a step of a private deal, whose documents are in base64. */
export const dealBodyBytesMax: number = 12 * 1024 * 1024;
/** How often a gateway without deals looks whether `juno deal card` has made its card. */
export const cardLookMs = 1_000;

/** The largest `wait`, in seconds. */
export const waitMax = 60;
export const waitDefault = 10;
/** A command waits at least this long for a connection to the cluster before it is refused. */
export const signMs = 1_000;
/** How much longer it waits for its number if the cluster is connected. */
export const slowMs = 10_000;

/** Commands in one request to /v1/batch. */
export const batchCommandsMax = 1_000;
/** Commands under way; as many as the client library sends at once. */
export const underWayMax = 8_192;
/** Results kept in memory, for programs that ask for them later. */
export const resultsMax = 100_000;
export const resultsBytesMax: number = 32 * 1024 * 1024;
/** Of one answer to the original Juno's `poll`, which may name the same large result thousands of times. */
export const pollBytesMax: number = 2 * resultsBytesMax;

/** The nodes' status is asked for at most once in this time, however many readers there are. */
export const statusMaxAgeMs = 500;
export const statusTimeoutMs = 1_000;
/** Longer answers are no status of a node. */
export const statusBytesMax: number = 1024 * 1024;

/** How long a node may take to show changes of the configuration, and how long its answers are given to other callers too. */
export const changesMs = 3_000;
export const changesMaxAgeMs = 1_000;

/** How often keys whose time is over are removed. */
export const expireMs = 1_000;
/** Keys stay this long after a start: a caller whose answer was lost could not ask again while the gateway was down. */
export const keyGraceMs = 3_600_000;
/** How often the keys' clock is written down. After a crash, keys hold up to this much longer. */
export const clockSaveMs = 60_000;
export const keyCharactersMax = 255;
/** How long a start waits for the results of commands that an earlier process sent. */
export const recoverMs = 60_000;

/** Characters of a contract call, and the gas that its arguments may use while the gateway reads it. */
export const callCharactersMax: number = 8 * 1024;
export const argumentGasMax = 1_000_000;
/** Steps of the checker for one call or query: a third of what a validator gives each pass, or 50 to 100 ms. */
export const checkStepsMax = 1_000_000;
/** Steps and gas that a text gets on the replica's thread, some 25 and 5 ms. The checker's thread takes a text that needs more. */
export const turnStepsMax = 300_000;
export const turnGasMax = 100_000;
/** The checker's thread ends after this long without work, since it keeps copies of modules. */
export const checkerIdleMs = 60_000;

/** Clients that have their commands passed on, each with a connection to every validator. */
export const relayedClientsMax = 64;
/** Commands of one of them under way. */
export const relayedRequestsMax = 256;
/** A command is given up this long after its caller last asked, and a relayed client without commands is disconnected. */
export const relayIdleMs: number = 2 * waitMax * 1000;

/** Entries that are stored together, and chunks of them that stay in memory for readers. */
export const chunkEntriesMax = 256;
export const chunksCachedMax = 32;
/** A chunk ends with the entries that exceed this. */
export const chunkBytesMax: number = 1024 * 1024;
export const cachedBytesMax: number = 16 * chunkBytesMax;
/** Entries that wait to be applied; the gateway asks the nodes for no more until there are fewer. */
export const entriesWaitingMax = 4096;
/** The replica applies entries for this long before other work has its turn. */
export const applyMs = 5;
/** The processor time of its longest turn, while other work takes more than `applyMs`. */
export const applyMsMax = 30;
/** A body or a page of rows up to this size is dealt with in one turn. Entries between two turns would make a page short. */
export const turnBytesMax: number = 128 * 1024;
/** A starting gateway takes a snapshot that saves more entries than this: replaying them takes about as long as getting a small one. */
export const replayedMax = 4096;
/** The default of nodes. If they use another interval, the gateway takes it from their checkpoints. */
export const checkpointEntries = 65_536;

/** Entries in one answer of /v1/entries. */
export const entriesPerPageMax = 1_000;
/** Rows in one answer of /v1/tables, and rows that it looks at. */
export const rowsPerPageMax = 1_000;
export const rowsLookedMax = 10_000;
/** Lines in one page of a statement. */
export const linesPerPageMax = 10_000;
/** Estimated bytes of the old values that are kept for listings: some 100,000 changes of `std/money.purse`. */
export const pastBytesMax: number = 48 * 1024 * 1024;
/** Readers that go through the pages of an earlier state: their number, the old values of all of them, and their longest pause. */
export const viewsMax = 32;
export const viewBytesMax: number = 256 * 1024 * 1024;
export const viewIdleMs = 600_000;
/** A page of entries or rows ends with the item that exceeds this. */
export const pageBytesMax: number = 4 * 1024 * 1024;
/** A stream without new entries sends a sign of life this often. */
export const aliveMs = 15_000;
/** A stream whose filter skips entries reports its position this often. Pruning stays a checkpoint behind, which takes much longer. */
export const positionMs = 100;
/** The longest wait for an index that a caller names with `atLeast`. */
export const atLeastMs = 10_000;
/** An answer with this many results, or bytes of outcomes, waits up to `lagMs` for the replica, so that the next reads need not. */
export const dearResultsMin = 64;
export const dearOutcomeBytesMin: number = 64 * 1024;
/** The longest wait for the replica if nothing shows that the wanted entry or module exists. */
export const lagMs = 2_000;
/** The longest wait for the reports that give an entry its time and its receipt. They usually come within a second. */
export const timeMs = 10_000;
/** How long a statement waits for the times of its newest postings. It is still answered without them, since its figures need no quorum. */
export const statementTimeMs = 5_000;
