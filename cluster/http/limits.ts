/** Limits of a node's HTTP server, so that monitoring never slows the ledger down, and one that a gateway shares with its launcher. */

export const connectionsMax = 32;
/** Requests answered in one second; further ones get 429. */
export const requestsPerSecondMax = 100;
/** Actors are asked at most once in this time, however many readers there are. */
export const statusMaxAgeMs = 1_000;
export const requestMs = 5_000;
export const headerBytesMax: number = 8 * 1024;
/** A token has to fit into the headers, with the others. */
export const tokenCharactersMax: number = headerBytesMax - 1024;

/** How long a stopping gateway waits for results. Then requests are answered with what is known. */
export const gatewayDrainMs = 5_000;

/** A thread that has not answered for this long is stuck, usually in a call that waits for the disk. Commands end far sooner. */
export const stuckMs = 10_000;
