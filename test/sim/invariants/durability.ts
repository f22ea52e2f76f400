/** Invariants of the disk. */

import { requestWindowWidth } from "../../../consensus/request-window.ts";
import { nothingMore } from "../../../consensus/state.ts";
import { isContractCommand } from "../../../state-machine/contract-command.ts";
import { parse } from "../../../state-machine/demo/parse.ts";
import { encodeOutcome } from "../../../state-machine/outcome-bytes.ts";
import { isOfConfiguration } from "../../../wire/domain.ts";
import { digestAt, lastOf, payloadAt } from "../../../wire/entries.ts";
import { type Certificate, sameBytes } from "../../../wire/types.ts";
import { inOrder } from "../../state-machine/demo/model-accounts.ts";
import { apply, createLedger } from "../../state-machine/demo/model-ledger.ts";
import { add, formatRational, rationalOf, zero } from "../../state-machine/demo/rational.ts";
import { simStateMachine } from "../cluster.ts";
import type { SimNode } from "../sim-node.ts";
import { broken, hex, type Invariant, key, keyOf, type World } from "../world.ts";

/**
 * I20, I21, I24: a node signs a message only after the data it depends on is durable; locks only rise, across crashes.
 */
export function durableBeforeSent(): Invariant {
  const name = "DurableBeforeSent, LockMonotone";
  const locks = new Map<string, readonly [number, number]>();
  return {
    name,
    onSign: (_, node, body, id) => {
      const durable = node.disk.kept();
      // Late votes of an earlier configuration may follow its end on the disk: it has deleted what they promise.
      if (isOfConfiguration(body.$case) && !sameBytes(durable.origin.hash, id)) return;
      switch (body.$case) {
        case "appendEntriesResponse": {
          const { term, index, hash } = body.value;
          // The write that changed the term may have displaced it: it was there, and its term is over.
          if (durable.term > term) return;
          // So may have a commit of another chain, in the same sync: of what is committed nobody counts acknowledgements any
          // more, and this node gives no other in the term. The commit itself may be written later.
          const committed = Math.max(node.disk.commitIndex(), node.actors?.consensus.core.tail.base ?? 0);
          if (committed >= index) return;
          // That chain may also be shorter. The vote then equals one that left before the commit, and was slow on its way.
          if (durable.acknowledged?.term === term && durable.acknowledged.index === nothingMore) return;
          const own = node.disk.hashAt(index);
          if (own === undefined) broken(name, `node ${node.id} acknowledges ${index} without having it`);
          if (!sameBytes(own, hash) && durable.acknowledged?.term === term) {
            broken(name, `node ${node.id} acknowledges ${index} of a chain it does not have`);
          }
          if (durable.term < term) broken(name, `node ${node.id} acknowledges in term ${term} before it is durable`);
          if (durable.acknowledged?.term !== term || durable.acknowledged.index < index) {
            broken(name, `node ${node.id} acknowledges ${index} without having noted that`);
          }
          return;
        }
        case "commitVote": {
          const { lock } = durable;
          const { term, index } = body.value;
          if (lock === undefined || lock.term < term || (lock.term === term && lock.index < index)) {
            broken(name, `node ${node.id} votes to commit (${term}, ${index}) without a durable lock on it`);
          }
          const before = locks.get(key(node.id, keyOf(id))) ?? [0, 0];
          if (lock.term < before[0] || (lock.term === before[0] && lock.index < before[1])) {
            broken(name, `the lock of node ${node.id} went back to (${lock.term}, ${lock.index})`);
          }
          locks.set(key(node.id, keyOf(id)), [lock.term, lock.index]);
          return;
        }
        case "requestVoteResponse": {
          const { granted, term, candidate } = body.value;
          if (!granted) return;
          const { vote } = durable;
          const voted = durable.term > term || (vote?.term === term && vote.candidate === candidate);
          if (!voted) broken(name, `node ${node.id} votes in term ${term} before it is durable`);
          return;
        }
        default:
          return;
      }
    },
  };
}

/**
 * I13: when a commit certificate is first formed, all honest signers of it, at least f+1, have the entry and a lock on their disks.
 */
export function committedIsDurable(): Invariant {
  const name = "CommittedIsDurable";
  let highest = 0;
  return {
    name,
    onStep: (world, _, actor, mail) => {
      if (actor !== "consensus" || mail.kind !== "committed" || mail.certificate.index <= highest) return;
      const { certificate } = mail;
      highest = certificate.index;
      const signers = new Set(certificate.endorsements.map(({ node }) => node));
      for (const node of world.nodes) {
        if (signers.has(node.id) && !isOnDisk(node, certificate)) {
          broken(name, `node ${node.id} voted to commit ${certificate.index}, and has not got it on its disk`);
        }
      }
    },
  };
}

function isOnDisk({ disk }: SimNode, { term, index, hash }: Certificate): boolean {
  const { lock } = disk.kept();
  if (disk.commitIndex() >= index) return true;
  if (lock === undefined || lock.term < term || (lock.term === term && lock.index < index)) return false;
  const own = disk.hashAt(index);
  if (own !== undefined && sameBytes(own, hash)) return true;
  const aside = disk.displaced().find((segment) => segment.first <= index && index <= lastOf(segment));
  return aside !== undefined && sameBytes(digestAt(aside.hashes, index - aside.first), hash);
}

/**
 * I42, I43: the log of each node, replayed from genesis, gives its state; each request in it takes effect once, unless it is below its client's window; and the balances add
 * up to what was paid in.
 */
export function replayedFromGenesis(): Invariant {
  const name = "StateHashEqual, Conservation";

  /** One replay is enough for nodes with the same index and state. */
  const checked = new Set<string>();

  function check({ members }: World, node: SimNode): void {
    // The state of a pruned node is compared with that of the others: StateMachineSafety.
    if (node.actors === undefined || node.disk.baseIndex() > 0) return;
    const { appliedIndex, io } = node.actors.applier;
    if (node.disk.lastIndex() < appliedIndex) return;
    const own = hex(io.machine.stateHash());
    if (checked.has(`${appliedIndex} ${own}`)) return;
    checked.add(`${appliedIndex} ${own}`);
    const machine = simStateMachine(members.cluster, members.configuration);
    const ledger = createLedger();
    const done = new Set<string>();
    const highest = new Map<number, number>();
    let paidIn = zero;
    for (const { first, entries } of node.disk.segments()) {
      for (let row = 0; row < entries.count && first + row <= appliedIndex; row++) {
        const [client = 0, number = 0] = [entries.clients[row], entries.requests[row]];
        const request = `${client}/${number}`;
        const isUsed = done.has(request) || number <= (highest.get(client) ?? 0) - requestWindowWidth;
        if (isUsed && !machine.isChange(client)) continue;
        highest.set(client, Math.max(number, highest.get(client) ?? 0));
        done.add(request);
        const payload = payloadAt(entries, row);
        const outcome = machine.apply(payload, client, first + row).slice();
        if (machine.isChange(client) || isContractCommand(payload)) continue;
        const modelled = apply(ledger, payload);
        if (!sameBytes(outcome, encodeOutcome(modelled)))
          broken(name, `the model has another outcome at ${first + row}`);
        const parsed = parse(Buffer.from(payload).toString());
        if (modelled.ok && parsed.ok && parsed.command.kind === "adjustAccount")
          paidIn = add(paidIn, rationalOf(parsed.command.amount));
      }
    }
    const replayed = hex(machine.stateHash());
    if (own !== replayed) broken(name, `node ${node.id} is at state ${own}, its log gives ${replayed}`);
    let held = zero;
    for (const { balance } of inOrder(ledger.accounts)) {
      if (balance.n < 0n) broken(name, `an account of node ${node.id} is overdrawn`);
      held = add(held, balance);
    }
    if (formatRational(held) !== formatRational(paidIn)) {
      broken(name, `accounts hold ${formatRational(held)}, ${formatRational(paidIn)} was paid in`);
    }
  }

  return {
    name,
    atEnd: (world) => {
      for (const node of world.nodes) check(world, node);
    },
  };
}
