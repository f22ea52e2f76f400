/** `std/money` on a cluster of real nodes. Client 0 issues it, client 1 is the gateway's, and later ones sign for themselves. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { standardSource } from "../../client/find-source.ts";
import { readKeyFile } from "../../config/files/key-file.ts";
import { opensslEngine } from "../../pools/openssl.ts";
import { type GenesisFile, principalOf, type Signer } from "../../sdk/index.ts";
import type { KeyPair } from "../../sdk/sign-call.ts";
import { encodeContractCommand } from "../../state-machine/contract-command.ts";
import type { TypedCall } from "../../state-machine/typed-call.ts";
import { accepted } from "../cluster/reason-of.ts";
import type { TestCluster } from "../e2e/cluster-processes.ts";

export type Bank = {
  readonly genesis: GenesisFile;
  readonly unit: object;
  /** An end user, who is no client. */
  readonly user: { readonly pair: KeyPair; readonly principal: string };
  readonly principal: (client: number) => string;
  readonly signer: (client: number) => Signer;
  /** Pays to the issuer's account of this name. */
  readonly pay: (owner: string, name: string, n?: number) => Omit<TypedCall, "expect">;
  /** Publish the module, and give every client and the user a million. */
  readonly founding: readonly [Uint8Array, ...TypedCall[]];
};

export async function bankOf({ layout }: TestCluster): Promise<Bank> {
  const genesis: GenesisFile = JSON.parse(readFileSync(layout.genesis, "utf8"));
  const principal = (client: number): string => principalOf(genesis.clients[client]?.publicKey ?? "");
  const pair = (await crypto.subtle.generateKey("Ed25519", false, ["sign"])) as KeyPair;
  const user = { pair, principal: await principalOf(pair.publicKey) };
  const [module, u] = ["std/money", { issuer: principal(0), code: "USD" }];
  const owners = [user.principal, ...genesis.clients.map(({ id }) => principal(id))];
  return {
    genesis,
    unit: u,
    user,
    principal,
    signer: (client) => {
      const { secretSeed } = accepted(readKeyFile(join(layout.dir, `client${client}`, "key.pem")));
      return { client, sign: async (message) => opensslEngine.sign(message, secretSeed) };
    },
    pay: (owner, name, n = 1) => ({
      module,
      command: "transfer",
      args: { u, from: { owner, name: "main" }, to: { owner: u.issuer, name }, n },
    }),
    founding: [
      encodeContractCommand({ kind: "publish", path: module, source: standardSource(module)?.text ?? "" }),
      ...owners.map((owner) => ({ module, command: "issue", args: { u, to: { owner, name: "main" }, n: 1e6 } })),
    ],
  };
}
