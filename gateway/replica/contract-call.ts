/** Makes the payloads of contracts' commands: calls in either notation, and commands that end users have signed. */

import { type FindModule, moduleOfExpectation } from "../../client/contracts/encode-call.ts";
import type { VersionWatch } from "../../client/contracts/later-versions.ts";
import { namedMembersOf } from "../../sdk/named-members.ts";
import type { Call } from "../../sdk/types.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import { messageOf, readSignedFile, type SignedFile, signedCommandOf } from "../../state-machine/proposal.ts";
import { payloadBytesMax } from "../../wire/limits.ts";
import { type Failure, notSent, stopping, tooLong } from "../http/command-answers.ts";
import { eachInSlices, inSlices } from "../in-slices.ts";
import { atLeastMs, callCharactersMax, lagMs } from "../limits.ts";
import { type Checker, encodeCallInTurns } from "./checker-link.ts";
import { type Freshness, waitForReplica, waitUntilCurrent } from "./fresh-reads.ts";
import { type Asking, untilUpgraded } from "./later-upgrades.ts";
import { detailOfProgress } from "./progress.ts";
import { publishedSources, standardModule } from "./published-sources.ts";
import type { Replica } from "./replica.ts";

export type ContractBody = { readonly call: Call } | { readonly signed: SignedFile };

type ContractSource = Freshness & Pick<Replica, "state" | "newest"> & { readonly checker: Checker };

/** The list ends with the first failure. */
export async function encodeContractBodies(
  replica: ContractSource,
  versions: VersionWatch,
  bodies: readonly ContractBody[],
  signal: AbortSignal,
): Promise<readonly (Uint8Array | Failure)[]> {
  const request = { versions, begunAt: versions.askedCount, signal };
  const payloads: Uint8Array[] = [];
  for await (const body of inSlices(bodies)) {
    if (signal.aborted) return [...payloads, stopping];
    const payload = await ("signed" in body
      ? payloadOfSigned(replica, body.signed, signal)
      : payloadOfCall(replica, body.call, request));
    if ("code" in payload) return [...payloads, payload];
    if (payload.length > payloadBytesMax) return [...payloads, tooLong];
    payloads.push(payload);
  }
  return payloads;
}

/** Waits a moment for a module that the replica lacks: it may just have been published. */
async function payloadOfCall(replica: ContractSource, call: Call, request: Asking): Promise<Uint8Array | Failure> {
  const { signal } = request;
  const { module, command, expect = [] } = call;
  const texts = [command, ...expect.filter((one) => typeof one === "string")];
  if (texts.join("").length > callCharactersMax)
    return notSent("malformed", `a call has at most ${callCharactersMax} characters`);
  const published = publishedSources(replica);
  const find: FindModule = (path) => published(path) ?? standardModule(path);
  const paths = [module, ...expect.map((one) => moduleOfExpectation(module, one))];
  // The first use of a standard module checks it.
  if (paths.length > 1) await eachInSlices(paths, find);
  const hasAll = await waitForReplica(replica, () => paths.every((path) => find(path) !== undefined), lagMs, signal);
  if (!hasAll && !(await waitUntilCurrent(replica, signal))) return notYet(replica);
  const encode = (): ReturnType<typeof encodeCallInTurns> => {
    const members = namedMembersOf(replica.newest().configuration);
    return encodeCallInTurns(replica.checker, { call, paths, published, members }, signal);
  };
  const { applied, committed } = replica.progress();
  const used = paths.map(published);
  let encoded = await encode();
  // An upgrade changes what a module's code computes. It can also make a wrong call right, unless only its `args` are wrong.
  const isFixed = call.args !== undefined && expect.length === 0 && used[0]?.names.commands.has(command) === true;
  if (encoded?.runsCode || (encoded?.ok === false && !isFixed)) {
    const standing = await untilUpgraded(replica, used, request, atLeastMs);
    const mistake = encoded.ok ? "" : `. So far, the call is wrong: ${encoded.reason}`;
    if (standing === "behind") return notYet(replica, `, and a module of this call was upgraded later${mistake}`);
    if (standing === "unknown") return signal.aborted ? stopping : unconfirmed(replica, mistake);
    if (standing === "upgraded") encoded = await encode();
  }
  // The call may fit an upgrade that the replica has not reached. Without `committed`, there is nothing to wait for.
  if (encoded?.ok === false && hasAll && committed !== undefined) {
    if (!(await waitUntilCurrent(replica, signal)))
      return notYet(replica, `. So far, the call is wrong: ${encoded.reason}`);
    if (replica.progress().applied > applied) encoded = await encode();
  }
  if (encoded === undefined && signal.aborted) return stopping;
  if (encoded === undefined)
    return notSent("malformed", "this call takes too long to check; give its arguments as values, in `args`");
  return encoded.ok ? encodeContractCommand(encoded.value) : notSent("malformed", encoded.reason);
}

function unconfirmed(replica: ContractSource, more: string): Failure {
  const { doubt } = replica.progress();
  const detail = "the validators have not said whether a module of this call was upgraded";
  return notSent("behind", `${detail}${doubt === undefined ? "" : `, and the gateway ${doubt}`}${more}`);
}

function notYet(replica: ContractSource, more = ""): Failure {
  return notSent("behind", detailOfProgress(replica.progress()) + more);
}

/** Before rules 3, the client that relays a command counts as one of its signers: a user could spend the gateway's coins. */
async function payloadOfSigned(
  replica: ContractSource,
  file: SignedFile,
  signal: AbortSignal,
): Promise<Uint8Array | Failure> {
  const proposal = readSignedFile(file);
  if (!proposal.ok) return notSent("malformed", `signed.${proposal.reason}`);
  const { command, keys, signatures } = proposal.value;
  if (command.kind !== "call" && command.kind !== "policy") {
    return notSent("malformed", "signed.command: the gateway relays calls and policies only; use juno contract submit");
  }
  const whole = signedCommandOf(proposal.value);
  if (whole === undefined)
    return notSent("malformed", `signed.signatures[${signatures.indexOf(undefined)}]: this key has not signed yet`);
  const { contracts } = replica.state.machine;
  const message = messageOf(contracts.signatures.cluster, proposal.value);
  for await (const [i, key] of inSlices(keys.entries())) {
    const signature = signatures[i];
    if (signature?.length === 64 && contracts.signatures.verify(signature, message, key)) continue;
    return notSent("malformed", `signed.signatures[${i}]: not valid for this command, key and cluster`);
  }
  const hasRules = (): boolean => contracts.machine.rules.number >= 3;
  const isDecided =
    (await waitForReplica(replica, hasRules, lagMs, signal)) || (await waitUntilCurrent(replica, signal));
  if (!isDecided) return notYet(replica);
  return hasRules()
    ? encodeContractCommand(whole)
    : notSent("off", "signed commands are relayed only under rules 3; an admin turns them on with juno rules 3");
}
