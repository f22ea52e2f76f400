/** Creates a cluster's state machine, from its members and with the same verdict on a signature everywhere. */

import { readFileSync } from "node:fs";
import type { QueryLimit } from "../../actors/applier/applier-state.ts";
import type { ReportCodec } from "../../actors/applier/reports.ts";
import { afterCommitted } from "../../consensus/committed-change.ts";
import { rulesOf } from "../../hopper/ir/rules.ts";
import { nobleEngine } from "../../pools/noble.ts";
import { oneVerdict } from "../../pools/one-verdict.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { verifyUnderAnyKey } from "../../pools/public-key.ts";
import { sha256 } from "../../pools/sha256.ts";
import { encodeOutcomeInPlace } from "../../state-machine/outcome-bytes.ts";
import { createStateMachine, type StateMachine } from "../../state-machine/state-machine.ts";
import { versionIn } from "../../wire/application-version.ts";
import { isConfigurationCommand } from "../../wire/configuration.ts";
import { quorumOf } from "../../wire/quorum.ts";
import { renumberedBy } from "../../wire/stolen-keys.ts";
import type { ClientId, Configuration, Digest, LogIndex } from "../../wire/types.ts";
import { createApplicationMachine, type HostedApplication, type Versions } from "./application-machine.ts";
import { keysReplaced, membersOf } from "./changed-members.ts";
import { reportCodec } from "./report-codec.ts";

/** Part of the state: another byte in this file, even in a comment, gives a node another state hash than its peers. */
const demoSource = readFileSync(new URL("../../hopper/demo/juno.hop", import.meta.url), "utf8");

/** A sentence to append to a report of a differing state, if this installation has a known cause for one. */
export const lineEndingsHint: string = demoSource.includes("\r")
  ? ". A likely cause: hopper/demo/juno.hop has Windows line endings in this installation; unless all nodes have those, install Juno from a new clone"
  : "";

export type NodeStateMachine = StateMachine & {
  readonly reportCodec: ReportCodec;
  /** Present in a cluster with an application. */
  readonly versions?: Versions;
  readonly queryLimit?: QueryLimit;
  /** True if this client's commands change the configuration. They always take effect, also with a used request number. */
  readonly isChange: (client: number) => boolean;
  /** The clients whose request numbers begin again after the change that was applied last. */
  readonly renumbered: () => readonly ClientId[];
  /** True under rules that bound the kept results and the distance of checkpoints. */
  readonly boundsStorage: () => boolean;
  /** The quorum of validators under rules that hash outcomes; undefined under older ones. */
  readonly rootQuorum: () => number | undefined;
  /** Why commands of clients are refused now; "" if they are not. */
  readonly readOnly: () => string;
  /** The configuration that decides about the next entry. */
  readonly configuration: () => Configuration;
};

/**
 * `configuration` decides about the first entry. Continues from a snapshot of such a state machine, if `state` is given; throws one
 * line if this version cannot.
 */
export function createNodeStateMachine(
  cluster: Digest,
  configuration: Configuration,
  state?: Uint8Array,
  application?: HostedApplication,
): NodeStateMachine {
  const verify = verifyUnderAnyKey(oneVerdict(opensslEngine, nobleEngine));
  const options = {
    sha256,
    demo: demoSource,
    // Only a founded cluster has its rules before the first entry. Its members are strangers, and the demo's accounts have no owners.
    beginsWithDemoOff: configuration.rules >= 7,
    signatures: { cluster, verify },
    ...membersOf(configuration),
    rules: rulesOf(configuration.rules),
    ...(state === undefined ? {} : { state }),
  };
  const machine: StateMachine & Pick<NodeStateMachine, "versions" | "queryLimit"> =
    application === undefined ? createStateMachine(options) : createApplicationMachine(options, application);
  let present = configuration;
  let renumbered: readonly ClientId[] = [];
  const isChange = (client: number): boolean => isConfigurationCommand(present, client as ClientId);
  return {
    ...machine,
    reportCodec,
    isChange,
    renumbered: () => renumbered,
    boundsStorage: () => present.rules >= 3,
    rootQuorum: () => (present.rules >= 4 ? quorumOf(present.validators.length) : undefined),
    readOnly: () => present.readOnly,
    configuration: () => present,
    apply: (payload, client, index, verified, record) => {
      if (!isChange(client)) return machine.apply(payload, client, index, verified, record);
      const command = { client: client as ClientId, payload };
      const next = afterCommitted(present, command, index as LogIndex);
      machine.changeMembers(membersOf(next), keysReplaced(present, command));
      if (next.rules !== present.rules) machine.changeRules(rulesOf(next.rules));
      renumbered = renumberedBy({ ...command, index: index as LogIndex, rules: present.rules }, next);
      present = next;
      const version = versionIn(client, payload);
      const ok = version === undefined || machine.versions?.change(version, index) === true;
      const text = `Configuration ${index} is in force${ok ? "" : ", but the application's new version failed to start"}`;
      return encodeOutcomeInPlace({ ok, text, diff: [] });
    },
  };
}
