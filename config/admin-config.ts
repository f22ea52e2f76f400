/** An admin's configuration: whose key approves changes, and where the nodes listen. */
import type { Checked } from "../wire/types.ts";
import { unreadable } from "./files/because.ts";
import { readTextFile } from "./files/text-file.ts";
import { juno } from "./juno-command.ts";
import type { Environment, Overrides } from "./settings/layers.ts";
import { idMax } from "./settings/node-keys.ts";
import { type Contradiction, readSettings } from "./settings/read-settings.ts";
import { renderSettings } from "./settings/render-settings.ts";
import { passphraseCommand, path, type SectionsOf, shortName, wholeNumber } from "./settings/setting.ts";
import { type TlsPaths, tlsSection } from "./settings/tls-setting.ts";
import { contradictoryTargets, dialUrl } from "./settings/url-setting.ts";

/** As in the file; what each key means stands below. */
export type AdminConfig = {
  readonly admin: {
    readonly id: number;
    readonly name: string;
    readonly genesis: string;
    readonly key: string;
    readonly passphraseCommand?: string;
  };
  readonly node: readonly { readonly id: number; readonly url: string; readonly peers?: string }[];
  readonly tls?: TlsPaths;
};

const sections: SectionsOf<AdminConfig> = {
  admin: {
    kind: "table",
    about: "Who this admin is. Admins approve changes of members, keys and settings.",
    settings: {
      id: wholeNumber("Its id among the admins.", { min: 0, max: idMax }),
      name: shortName("Its name in the cluster."),
      genesis: path("The members that the cluster began with; the same file for all members.", {
        fallback: "../genesis.json",
      }),
      key: path("Its private key; only its owner may read the file.", { fallback: "key.pem" }),
      passphraseCommand,
    },
  },
  node: {
    kind: "list",
    about: "The validators.",
    settings: {
      id: wholeNumber("its id.", { min: 0, max: idMax }),
      url: dialUrl("where it listens for clients.", "tcp://127.0.0.1:10100"),
      peers: {
        ...dialUrl("where it listens for other nodes; new nodes learn it from the cluster.", "tcp://127.0.0.1:10000"),
        isOptional: true,
      },
    },
  },
  tls: tlsSection,
};

/** Reads and checks an admin's configuration; the reason has one line for each mistake, with the key and how to correct it. */
export function readAdminConfig(file: string, env: Environment, overrides: Overrides): Checked<AdminConfig> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, `correct the path, or make a cluster with ${juno} init`) };
  }
  const read = readSettings<AdminConfig>(sections, { file, text, env, overrides }, contradictions);
  return read.ok ? { ok: true, value: read.value.settings } : read;
}

/** The configuration as a TOML file with a comment for each key; paths may be relative to the file. */
export function renderAdminConfig(config: AdminConfig): string {
  return renderSettings<AdminConfig>(`Juno: the configuration of ${config.admin.name}.`, sections, config);
}

function contradictions({ node, tls }: AdminConfig): readonly Contradiction[] {
  if (node.length > 0) return contradictoryTargets("node", node, tls !== undefined);
  return [{ section: "node", key: "url", reason: "must appear at least once; write [[node]] with id and url" }];
}
