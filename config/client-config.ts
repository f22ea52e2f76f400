/** A client's configuration: who it is, and where the nodes listen for clients. */
import type { Checked } from "../wire/types.ts";
import { unreadable } from "./files/because.ts";
import { readTextFile } from "./files/text-file.ts";
import { juno } from "./juno-command.ts";
import type { Environment, Overrides } from "./settings/layers.ts";
import { idMax } from "./settings/node-keys.ts";
import { type Contradiction, readSettings } from "./settings/read-settings.ts";
import { renderSettings } from "./settings/render-settings.ts";
import { passphraseCommand, path, type SectionsOf, shortName, timeoutScale, wholeNumber } from "./settings/setting.ts";
import { type TlsPaths, tlsSection } from "./settings/tls-setting.ts";
import { contradictoryTargets, dialUrl } from "./settings/url-setting.ts";

/** As in the file. */
type ClientSettings = {
  readonly client: {
    readonly id: number;
    readonly name: string;
    readonly genesis: string;
    readonly key: string;
    readonly passphraseCommand?: string;
    readonly timeoutScale?: number;
    readonly trust?: number;
  };
  readonly node: readonly { readonly id: number; readonly url: string }[];
  readonly tls?: TlsPaths;
};

/** A checked configuration: paths are absolute, and `nodes` has at least one item. */
export type ClientConfig = Omit<ClientSettings, "node"> & { readonly nodes: ClientSettings["node"] };

const sections: SectionsOf<ClientSettings> = {
  client: {
    kind: "table",
    about: "Who this client is.",
    settings: {
      id: wholeNumber("Its id among the clients, as in the genesis or on its card.", { min: 0, max: idMax }),
      name: shortName("Its name among the members, and in logs."),
      genesis: path("The members that the cluster began with; the same file for all members.", {
        fallback: "../genesis.json",
      }),
      key: path("Its private key; only its owner may read the file.", { fallback: "key.pem" }),
      passphraseCommand,
      timeoutScale,
      trust: {
        ...wholeNumber("The id of a node whose answers it trusts without confirmation, such as a read replica.", {
          min: 0,
          max: idMax,
        }),
        isOptional: true,
      },
    },
  },
  node: {
    kind: "list",
    about:
      "The validators; list all. A result is accepted when f+1 of them agree, where f is the number that may be faulty.",
    settings: {
      id: wholeNumber("its id in the genesis.", { min: 0, max: idMax }),
      url: dialUrl("where it listens for clients.", "tcp://127.0.0.1:10100"),
    },
  },
  tls: tlsSection,
};

/** Reads and checks a client's configuration; the reason has one line for each mistake, with the key and how to correct it. */
export function readClientConfig(file: string, env: Environment, overrides: Overrides): Checked<ClientConfig> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, `correct the path, or make a cluster with ${juno} init`) };
  }
  const read = readSettings<ClientSettings>(sections, { file, text, env, overrides }, contradictions);
  if (!read.ok) return read;
  const { node, ...rest } = read.value.settings;
  return { ok: true, value: { ...rest, nodes: node } };
}

/** The configuration as a TOML file with a comment for each key; paths may be relative to the file. */
export function renderClientConfig({ nodes, ...rest }: ClientConfig): string {
  return renderSettings<ClientSettings>(`Juno: the configuration of ${rest.client.name}.`, sections, {
    ...rest,
    node: nodes,
  });
}

function contradictions({ client, node, tls }: ClientSettings): readonly Contradiction[] {
  if (client.trust !== undefined && !node.some(({ id }) => id === client.trust))
    return [{ section: "client", key: "trust", reason: "must be the id of a [[node]]; add one with its address" }];
  if (node.length > 0) return contradictoryTargets("node", node, tls !== undefined);
  return [{ section: "node", key: "url", reason: "must appear at least once; write [[node]] with id and url" }];
}
