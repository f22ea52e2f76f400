/** Limits of private deals. A gateway applies them to its own callers and to its partners alike. */

/** As in std/deal. */
export const partiesMax = 16;
/** How long after its `time` the ledger accepts a step, as in std/deal. */
export const stepLifeMs = 120_000;
/** Steps of one deal, after its opening. */
export const stepsMax = 10_000;
/** The contents of all items of one step. */
export const stepBytesMax: number = 8 * 1024 * 1024;
export const documentsMax = 64;
/** Of a document's name, and of its media type. */
export const labelCharactersMax = 255;
/** The keys and values of all rows of a private contract, in their canonical form. */
export const stateBytesMax: number = 1024 * 1024;
/** The sources of a contract and its imports, and their number. */
export const contractBytesMax: number = 256 * 1024;
export const modulesMax = 32;
/** A tenth of what a public call may use: all deals of a gateway share one thread. */
export const callGasMax = 1_000_000;
export const paymentsMax = 16;
/** The canonical bytes of a step's payments. The public command has to fit into a payload. */
export const paymentsBytesMax: number = 16 * 1024;

/** Steps of one partner that this party has signed, and whose end the ledger has not shown yet. */
export const pendingStepsMax = 256;
export const pendingBytesMax: number = 8 * stepBytesMax;
/** All steps that one partner has taken, unless `juno deal partner --gib` allows more. */
export const storedGibDefault = 4;

/** The file of a disclosure, for its writer and for `juno verify`. */
export const disclosureFileBytesMax: number = 16 * stepBytesMax;

/** Log entries for which a step's signed command stays valid. Its time is over much earlier. */
export const validEntries = 1_000_000;
