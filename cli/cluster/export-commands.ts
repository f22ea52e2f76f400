/** The verbs of `juno export`, with their flags and help texts. */
import { buildCommand, buildRouteMap, type RouteMap } from "@stricli/core";
import type { Context } from "../context.ts";
import { dirFlag, pathOf } from "../flags.ts";
import { briefs } from "../verb-list.ts";
import type { ImageFlags, KubernetesFlags, SystemdFlags } from "./export.ts";

function userOf(text: string): string {
  if (/^[a-z_][a-z0-9_-]{0,31}$/.test(text)) return text;
  throw new RangeError("must be a user name, as in /etc/passwd");
}

function imageOf(text: string): string {
  if (/^[a-z0-9][\w.:/@-]{0,254}$/.test(text)) return text;
  throw new RangeError("must be an image's name, such as registry.example/juno:1");
}

const exportFolders = {
  dir: dirFlag,
  out: { kind: "parsed", parse: pathOf, brief: "The folder to write to", placeholder: "folder", default: "." },
} as const;

const imageFlags = {
  ...exportFolders,
  image: {
    kind: "parsed",
    parse: imageOf,
    brief: "The image's name, with its registry if it has one",
    placeholder: "name",
    default: "juno",
  },
} as const;

const serviceUser = (brief: string, name: string) =>
  ({ kind: "parsed", parse: userOf, brief, placeholder: "name", default: name }) as const;

export const exportRoutes: RouteMap<Context> = buildRouteMap<"systemd" | "container" | "compose" | "k8s", Context>({
  routes: {
    systemd: buildCommand<SystemdFlags, [], Context>({
      loader: async () => (await import("./export.ts")).exportSystemd,
      parameters: {
        flags: {
          ...exportFolders,
          user: serviceUser("The system user that runs the nodes; it must own the cluster's folder", "juno"),
          gatewayUser: serviceUser("The system user that runs the gateway", "juno-gateway"),
        },
      },
      docs: {
        brief: "Write systemd units that run this machine's nodes and the gateway as services",
        customUsage: [{ input: "--dir /var/lib/juno --out deploy", brief: "then: systemctl enable --now juno@node0" }],
      },
    }),
    container: buildCommand<ImageFlags, [], Context>({
      loader: async () => (await import("./export.ts")).exportContainer,
      parameters: { flags: imageFlags },
      docs: {
        brief: "Write the Dockerfile of an image for nodes and the gateway",
        customUsage: [{ input: "--out deploy", brief: "the image is the same for every cluster" }],
      },
    }),
    compose: buildCommand<ImageFlags, [], Context>({
      loader: async () => (await import("./export.ts")).exportCompose,
      parameters: { flags: imageFlags },
      docs: {
        brief: "Write a Compose file that runs this machine's nodes and the gateway in containers",
        customUsage: [{ input: "--out deploy", brief: "then: docker compose -f deploy/compose.json up" }],
      },
    }),
    k8s: buildCommand<KubernetesFlags, [], Context>({
      loader: async () => (await import("./export.ts")).exportKubernetes,
      parameters: {
        flags: {
          ...imageFlags,
          tls: {
            kind: "boolean",
            brief:
              "Encrypt the links between pods, which is the default; a cluster that has run without TLS needs --tls or --no-tls",
            optional: true,
          },
        },
      },
      docs: {
        brief: "Write manifests that run the cluster on Kubernetes",
        fullDescription:
          "Writes manifests that run the cluster on Kubernetes.\nUnless you give --no-tls, it first gives TLS to the members in --dir that lack it, and adds each pod's name to its node's certificate.",
        customUsage: [
          {
            input: "--out deploy --image registry.example/juno",
            brief: "then: kubectl apply --server-side -k deploy",
          },
        ],
      },
    }),
  },
  docs: { brief: briefs.export },
});
