/** `juno application`: shows the version of a cluster's application, adds one to this machine, or puts one into force. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { bytesToHex } from "@noble/hashes/utils.js";
import { type ApplicationFile, applicationName, loadApplication } from "../../config/files/application-file.ts";
import { addVersion } from "../../config/files/application-versions.ts";
import { because } from "../../config/files/because.ts";
import { configsIn, type MemberFolders, readMemberFolders } from "../../config/files/member-folders.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import type { Checked } from "../../wire/types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { renderItems } from "../print-data.ts";
import { type Opened, withOperator } from "./change/open-operator.ts";
import { type ChangeFlags, runChange } from "./change/run-change.ts";
import { passesTrial, versionInForce } from "./change/try-version.ts";

export type VersionFlags = Omit<ChangeFlags, "force" | "file">;
export type UpgradeFlags = ChangeFlags & { readonly check: boolean };

const noApplication = { ok: false, reason: "this cluster runs contracts, not an application" } as const;

async function presentVersion(opened: Opened, seconds: number): Promise<Checked<string>> {
  if (opened.folders.genesis.application === undefined) return noApplication;
  return versionInForce(opened, opened.survey.inForce.origin.index, seconds);
}

export async function applicationShow(this: Context, flags: VersionFlags): Promise<void> {
  const asked = await withOperator(this, flags, (opened) => presentVersion(opened, flags.timeout));
  const version = asked.ok ? asked.value : asked;
  if (!version.ok) return fail(this, exitCodes.failed, version.reason);
  const sha256 = version.value;
  this.process.stdout.write(
    renderItems(flags.output, [{ sha256 }], () => `the version with SHA-256 ${sha256} is in force`),
  );
}

export async function applicationAdd(this: Context, { dir }: { readonly dir: string }, path: string): Promise<void> {
  const added = await addHere(this, dir, path);
  if (!added.ok) return fail(this, exitCodes.usage, added.reason);
  const { copies } = added.value;
  if (copies.length === 0) return fail(this, exitCodes.usage, `${dir}: has no node or gateway; correct --dir`);
  this.process.stdout.write(`${copies.join("\n")}\n`);
}

export async function applicationUpgrade(this: Context, flags: UpgradeFlags, path: string): Promise<void> {
  const { stderr } = this.process;
  const added = await addHere(this, flags.dir, path);
  if (!added.ok) return fail(this, exitCodes.usage, added.reason);
  const { file, copies } = added.value;
  const hash = bytesToHex(file.hash);
  for (const copy of copies) stderr.write(`added ${copy}\n`);
  await runChange(this, { ...flags, needsAllNodes: !flags.force }, async (opened) => {
    const present = await presentVersion(opened, flags.timeout);
    if (!present.ok && !flags.force) return present;
    if (present.ok && present.value === hash) stderr.write("this version is in force already\n");
    else if ((await passesTrial(this, flags, opened, hash)) && !flags.check) {
      return { ok: true, value: [{ $case: "application", value: file.hash }] };
    }
    return { ok: true, value: [] };
  });
}

type Added = { readonly file: ApplicationFile; readonly copies: readonly string[] };

/** Checks the module's shape, and copies it for each node and gateway of the folder. */
async function addHere(context: Context, dir: string, path: string): Promise<Checked<Added>> {
  const folders = readMemberFolders(dir, context.process.env);
  if (!folders.ok) return folders;
  if (folders.value.genesis.application === undefined) return noApplication;
  const firsts = firstVersionsIn(context, folders.value);
  if (!firsts.ok) return firsts;
  const file = await loadApplication(path);
  if (!file.ok) return file;
  try {
    return {
      ok: true,
      value: { file: file.value, copies: firsts.value.map((first) => addVersion(first, file.value)) },
    };
  } catch (error) {
    return { ok: false, reason: `${path} cannot be copied next to ${firsts.value.join(", ")}: ${because(error)}` };
  }
}

function firstVersionsIn(context: Context, { dir, nodes }: MemberFolders): Checked<readonly string[]> {
  const paths = [...[join(dir, applicationName)].filter(existsSync), ...nodes.map(({ node }) => node.application)];
  for (const { file } of configsIn(dir).filter(({ section }) => section === "gateway")) {
    const config = readGatewayConfig(file, context.process.env, {});
    if (!config.ok) return config;
    paths.push(config.value.gateway.application);
  }
  return { ok: true, value: [...new Set(paths)].filter((path) => path !== undefined) };
}
