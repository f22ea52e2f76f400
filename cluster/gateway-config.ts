/** The gateway's configuration: where it answers HTTP, whose key it signs with, and where the nodes report their health. */
import type { Checked } from "../wire/types.ts";
import { unreadable } from "./files/because.ts";
import { readTextFile } from "./files/text-file.ts";
import { isLoopback, parseHttpAddress } from "./http/address.ts";
import { juno } from "./juno-command.ts";
import type { Environment, Overrides } from "./settings/layers.ts";
import { idMax } from "./settings/node-keys.ts";
import { type Contradiction, readSettings } from "./settings/read-settings.ts";
import { renderSettings } from "./settings/render-settings.ts";
import { path, type SectionsOf, type Setting, texts, toggle, wholeNumber } from "./settings/setting.ts";

/** As in the file; what each key means stands below. */
export type GatewayConfig = {
  readonly gateway: {
    readonly listen: string;
    readonly client: string;
    readonly unsigned: boolean;
    readonly data: string;
    readonly keepEntries?: number;
    readonly keyHours?: number;
    readonly keyBytesMax?: number;
    readonly flood: boolean;
    readonly tokenFile?: string;
    readonly hosts: readonly string[];
    readonly origins: readonly string[];
  };
  readonly node: readonly { readonly id: number; readonly http: string; readonly tokenFile?: string }[];
  readonly tls?: { readonly cert: string; readonly key: string };
};

export const keyDefaults: { readonly keyHours: number; readonly keyBytesMax: number } = {
  keyHours: 24,
  keyBytesMax: 8 * 2 ** 30,
};

const sections: SectionsOf<GatewayConfig> = {
  gateway: {
    kind: "table",
    about: "The HTTP server. Anyone who reaches it can send commands as its client.",
    settings: {
      listen: httpUrl("Where it answers: http://host:port, or https with [tls].", "http://127.0.0.1:10300", [
        "http",
        "https",
      ]),
      client: path("The client's config.toml. Its key signs commands, so no other program should use it.", {
        sample: "../client2/config.toml",
      }),
      unsigned: toggle(
        "Signs the commands it gets; false: passes on only commands that their sender has signed.",
        true,
      ),
      data: path("Its own folder.", { fallback: "data" }),
      keepEntries: wholeNumber("Entries that stay in its copy of the log; older ones are deleted. 0: all stay.", {
        min: 0,
        max: 2 ** 40,
        fallback: 0,
      }),
      keyHours: wholeNumber("How long an Idempotency-Key holds after its result.", {
        min: 1,
        max: 24 * 3660,
        fallback: keyDefaults.keyHours,
      }),
      keyBytesMax: wholeNumber("Room for keys and their results. When it is used up, new commands are refused.", {
        min: 2 ** 16,
        max: 2 ** 50,
        fallback: keyDefaults.keyBytesMax,
      }),
      flood: toggle("Lets the console send thousands of transfers. Only on an address of this machine.", false),
      tokenFile: path("The token that requests must have; required where other machines reach the gateway.", {
        sample: "token",
        isOptional: true,
      }),
      hosts: texts("More host names by which it is called, such as that of a proxy; * stands for one label."),
      origins: texts('Web pages of other servers that may use it, as in ["https://books.example.org"].'),
    },
  },
  node: {
    kind: "list",
    about: "Where each node reports its health: its [listen] http.",
    settings: {
      id: wholeNumber("its id in the genesis.", { min: 0, max: idMax }),
      http: httpUrl("its address.", undefined, ["http"]),
      tokenFile: path("the token that it asks for; needed if it is on another machine.", {
        sample: "token",
        isOptional: true,
      }),
    },
  },
  tls: {
    kind: "optional",
    about: "The certificate for https.",
    settings: {
      cert: path("The certificate, with those between it and its authority.", { sample: "tls/cert.pem" }),
      key: path("Its private key; only its owner may read the file.", { sample: "tls/key.pem" }),
    },
  },
};

function httpUrl(about: string, fallback: string | undefined, schemes: readonly string[]): Setting<string> {
  const expects = schemes.map((scheme) => `${scheme}://host:port`).join(" or ");
  return {
    about,
    schema: { type: "string", minLength: 1 },
    expects,
    sample: "http://127.0.0.1:10200",
    ...(fallback === undefined ? {} : { fallback }),
    check: (url) => {
      const isKnown = schemes.some((scheme) => url.startsWith(`${scheme}://`));
      return isKnown && parseHttpAddress(url.replace(/^https:/, "http:")).ok ? undefined : `must be ${expects}`;
    },
  };
}

/** Reads and checks a gateway's configuration; the reason has one line for each mistake, with the key and how to correct it. */
export function readGatewayConfig(file: string, env: Environment, overrides: Overrides): Checked<GatewayConfig> {
  let text: string;
  try {
    text = readTextFile(file);
  } catch (error) {
    return { ok: false, reason: unreadable(error, file, `correct the path, or make a cluster with ${juno} init`) };
  }
  const read = readSettings<GatewayConfig>(sections, { file, text, env, overrides }, contradictions);
  return read.ok ? { ok: true, value: read.value.settings } : read;
}

/** The configuration as a TOML file with a comment for each key; paths may be relative to the file. */
export function renderGatewayConfig(config: GatewayConfig): string {
  return renderSettings<GatewayConfig>("Juno: the configuration of the HTTP gateway.", sections, {
    ...config,
    gateway: { ...keyDefaults, ...config.gateway },
  });
}

function contradictions({ gateway, node, tls }: GatewayConfig): readonly Contradiction[] {
  const { listen, tokenFile, flood } = gateway;
  const found: Contradiction[] = [];
  const refuse = (key: string, reason: string) => found.push({ section: "gateway", key, reason });
  if (listen.startsWith("https:") && tls === undefined) {
    refuse("listen", "needs a certificate; add the section [tls] with cert and key");
  }
  if (listen.startsWith("http:") && tls !== undefined) {
    refuse("listen", "would not be encrypted although there is a section [tls]; write https:// or remove [tls]");
  }
  const parsed = parseHttpAddress(listen.replace(/^https:/, "http:"));
  const isOpen = parsed.ok && !isLoopback(parsed.address.host);
  if (isOpen && tokenFile === undefined) {
    refuse("listen", "other machines reach this address; add tokenFile, or listen on 127.0.0.1");
  }
  if (isOpen && flood) refuse("flood", "must be false where other machines reach the gateway");
  for (const [item, { id }] of node.entries()) {
    if (node.findIndex((other) => other.id === id) === item) continue;
    found.push({ section: "node", item, key: "id", reason: "must have another id than the items before" });
  }
  return found;
}
