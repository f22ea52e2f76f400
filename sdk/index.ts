/**
 * The package's `juno-bft/http`: a ledger over a gateway's HTTP, for browsers, Node.js and Deno.
 *
 *     import { openLedger } from "juno-bft/http";
 *
 *     const ledger = openLedger("http://localhost:10300");
 *     const { index } = await ledger.send("CreateAccount Acct1");
 *     for await (const entry of ledger.events({ from: index })) console.log(entry.index, entry.command);
 */

export type { SignedFile } from "../state-machine/proposal.ts";
export type { ConfigurationFile } from "../wire/configuration-json.ts";
export {
  type BalanceOptions,
  type BookOptions,
  type Books,
  type JournalOptions,
  type NewPosting,
  postingCall,
  type StatementOptions,
} from "./books.ts";
export { checkAnswers } from "./check-answers.ts";
export { checkDisclosure, type Disclosed, type DisclosedStep, type Disclosure } from "./check-disclosure.ts";
export { checkProof, nameOfClient, type Proof, type Proven } from "./check-proof.ts";
export { checkReceipt, type EntryReceipt, type Receipt, type Verified } from "./check-receipt.ts";
export type { Contract, Principal, TypedContract, TypedEvent } from "./contract.ts";
export type { Attachment, Deal, Deals } from "./deals.ts";
export { GatewayError, Refused, StillPending } from "./errors.ts";
export type { EntryFilter, EventOptions } from "./events.ts";
export type { GenesisFile } from "./genesis.ts";
export {
  type Call,
  type Command,
  type HttpLedger,
  type LedgerOptions,
  openLedger,
} from "./ledger.ts";
export { withConfiguration } from "./members.ts";
export type { RowOptions, RowPage } from "./rows.ts";
export type { SendOptions } from "./send.ts";
export { type Signer, signerOf } from "./sign.ts";
export { addSignature, principalOf, readSignedCall, signCall } from "./sign-call.ts";
export type { Trust } from "./trust.ts";
export type {
  Account,
  Balances,
  Book,
  Change,
  DealState,
  DealStep,
  Entry,
  FoundPosting,
  Journal,
  JournalPosting,
  QueryResult,
  Result,
  Statement,
} from "./types.ts";
