/** A bookkeeper, who posts in `std/books` through the library and the gateways, often under a used reference, and reads statements. */
import { standardSource } from "../../../client/find-source.ts";
import { openLedger, postingCall, principalOf } from "../../../sdk/index.ts";
import { encodeContractCommand } from "../../../state-machine/contract-command.ts";
import type { Activity, User } from "./user.ts";

const accounts = ["Bank", "Cash", "Sales"];
const patienceMs = 10_000;
/** The days advance with the log, so a gateway that lacks early entries still has the latest periods. */
const entriesPerDay = 20;

const dayOf = (day: number): string => new Date(day * 86_400_000).toISOString().slice(0, 10);

/** Any client may post. */
function bookOf({ genesis }: User) {
  const keeper = { $: "atLeast", 0: "1", 1: genesis.clients.map(({ publicKey }) => principalOf(publicKey)) };
  return { keeper, name: "trade" };
}

export async function openBook(user: User): Promise<void> {
  const source = standardSource("std/books")?.text ?? "";
  await user.library.send(encodeContractCommand({ kind: "publish", path: "std/books", source }));
  await user.library.call("std/books", "open", { args: { book: bookOf(user), code: "JPY", decimals: 0 } });
}

export function bookkeepingActivities(user: User): Record<string, Activity> {
  const { random, record } = user;
  const balanced = openLedger(user.balancer);
  const today = (): number => 100 + Math.floor(user.known / entriesPerDay);
  const post = (via: string, send: User["library"]["sendAll"] | typeof balanced.batch): Activity => ({
    restMs: 300,
    round: async () => {
      // Both activities draw from the same few references, with the same or with other contents.
      const [ref, amount] = [`${today()}.${random.between(0, 1)}`, random.between(1, 2)];
      const day = today() - 40 * (today() % 2);
      const legs = [
        { account: accounts[today() % 2] ?? "", amount: `${amount}` },
        { account: "Sales", amount: `${-amount}` },
      ];
      const call = postingCall({ ...bookOf(user), decimals: 0 }, { ref, day: dayOf(day), memo: `=${ref}`, legs });
      const [result] = await send([call], { signal: AbortSignal.timeout(patienceMs) });
      if (result === undefined) return false;
      record({ kind: "posted", via, ref, index: result.index, fault: result.fault?.name ?? "" });
      user.known = Math.max(user.known, result.index);
      return true;
    },
  });
  return {
    "library posting": post("library", user.library.sendAll),
    "gateway posting": post("balancer", balanced.batch),
    statement: {
      restMs: 300,
      round: async () => {
        const first = today() + 2 - random.pick([0, 5, 50, 100]);
        const [account, atLeast] = [random.pick(accounts), user.known];
        const period = { from: dayOf(first), to: dayOf(first + random.between(0, 100)) };
        const {
          index,
          opening,
          lines: timed,
          closing,
        } = await balanced.books.statement("trade", account, {
          ...period,
          atLeast,
        });
        const lines = timed.map(({ time: _, signers: __, ...line }) => line);
        record({ kind: "statement", via: "balancer", account, ...period, index, atLeast, opening, lines, closing });
        return true;
      },
    },
  };
}
