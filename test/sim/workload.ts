/** The clients' commands: transfers between two accounts that all clients use, new accounts, and calls that read the time. */
import { type ContractCommand, encodeContractCommand } from "../../state-machine/contract-command.ts";
import { textOfBytes } from "../../wire/types.ts";
import type { Random } from "./random.ts";

/** The accounts' common denominator: amounts tell commands apart, since each payload has to be another. */
const denominator = 1_000_003;

const source = "module watch\n\ncommand time () = now\n";
const call = { kind: "call", module: "watch", command: "time", args: [], expect: [] } as const;
const textOf = (command: ContractCommand): string => textOfBytes(encodeContractCommand(command));

/** Returns payloads, all different, with one character for each byte. */
export function createWorkload(choose: Random, readsTime: boolean): () => string {
  let count = 0;
  return () => {
    count++;
    // A tape of zeros opens the accounts and fills one of them, so that later commands do something.
    if (count === 1) return "CreateAccount hot";
    if (count === 2) return "CreateAccount cold";
    if (count === 3) return "AdjustAccount hot 1000";
    if (readsTime && count === 4) return textOf({ kind: "publish", path: "watch", source });
    if (readsTime && choose.chance(0.3)) return textOf({ ...call, gasLimit: 1000 + count });
    const amount = `${count}%${denominator}`;
    switch (choose.between(0, 5)) {
      case 0:
      case 1:
        return `transfer(hot -> cold, ${amount})`;
      case 2:
        return `transfer(cold -> hot, ${amount})`;
      case 3:
        return `AdjustAccount hot ${amount}`;
      case 4:
        return `CreateAccount a${count}`;
      default:
        return `AdjustAccount nobody${count} ${amount}`;
    }
  };
}
