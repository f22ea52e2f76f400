/** Reads of the ledger's state: accounts, contracts and queries. The gateway's replica answers, so the validators have no work. */

import { z } from "zod";
import type { VersionWatch } from "../../../client/contracts/later-versions.ts";
import { interfaceOfModule } from "../../../client/contracts/written-call.ts";
import { type Prover, queryWithReceipt } from "../../../client/receipts/with-receipt.ts";
import { showOutcome } from "../../../client/shown-outcome.ts";
import { showType } from "../../../hopper/core/type.ts";
import { namesUsedIn, resolveNames, warningsOfNames } from "../../../hopper/json/member-names.ts";
import { type Machine, moduleNamed } from "../../../hopper/run/machine.ts";
import { useOf } from "../../../hopper/run/quota.ts";
import type { List, Rat, Value } from "../../../hopper/run/value.ts";
import { namedMembersOf } from "../../../sdk/named-members.ts";
import { demoPath } from "../../../state-machine/demo/front.ts";
import { demoRefusal } from "../../../state-machine/demo-access.ts";
import type { Outcome } from "../../../state-machine/outcome.ts";
import { uncheckedText } from "../../../state-machine/query.ts";
import { adviceOnAnswer } from "../../../state-machine/query-advice.ts";
import { typedAnswer } from "../../../state-machine/typed-outcome.ts";
import { questionBytesMax } from "../../../wire/limits.ts";
import type { ClientId } from "../../../wire/types.ts";
import { signerScopes } from "../../callers/scopes.ts";
import { type MemberSource, readWithMembers } from "../../current-members.ts";
import { problem } from "../../http/problems.ts";
import { type Answer, type Call, json, type Route, route } from "../../http/route.ts";
import {
  accountSchema,
  atLeastParameter,
  moduleSchema,
  moduleSummarySchema,
  queryResultSchema,
  receiptParameter,
  staleParameter,
} from "../../http/schemas.ts";
import { withList } from "../../http/with-list.ts";
import { atLeastMs } from "../../limits.ts";
import { type Checker, queryInTurns } from "../checker-link.ts";
import { type Freshness, waitForEntry, waitUntilCurrent, whenFresh } from "../fresh-reads.ts";
import { untilModuleIsCurrent } from "../later-upgrades.ts";
import { behind } from "../progress.ts";
import { publishedSources } from "../published-sources.ts";
import type { Replica } from "../replica.ts";

type Source = Replica & Freshness & MemberSource & { readonly checker: Checker };

const questionSchema = z.object({
  module: z.string().regex(/^[^\n]*$/, "expected the path of a module"),
  expression: z.string(),
  atLeast: atLeastParameter(),
});

const freshness = { atLeast: atLeastParameter(), stale: staleParameter() };

export function stateRoutes(replica: Source, prover: Prover, versions: VersionWatch): readonly Route[] {
  const { contracts } = replica.state.machine;
  const index = () => replica.state.appliedIndex();
  const isDemoOn = (client: number): boolean =>
    demoRefusal(contracts.machine, replica.state.machine.signersOf(client), false) === null;
  return [
    route({
      id: "listAccounts",
      method: "GET",
      path: "/v1/accounts",
      scope: ["read"],
      summary: "The demo's accounts, the first 256 by name",
      query: { ...freshness, client: z.int().min(0).optional().describe("Adds `isDemoOn` for this client.") },
      answers: {
        200: {
          about: "`accounts`, as of `index`.",
          schema: z.object({
            index: z.int(),
            accounts: z.array(accountSchema),
            isDemoOn: z.boolean().optional().describe("False if the admins have turned the demo off for `client`."),
          }),
        },
      },
      handle: ({ query, signal }) =>
        whenFresh(replica, { ...query, signal }, () =>
          json({
            index: index(),
            accounts: accountsOf(contracts.machine),
            ...(query.client !== undefined && { isDemoOn: isDemoOn(query.client) }),
          }),
        ),
    }),
    route({
      id: "getAccount",
      method: "GET",
      path: "/v1/accounts/{name}",
      scope: ["read"],
      params: { name: z.string() },
      query: freshness,
      summary: "One of the demo's accounts",
      answers: {
        200: { about: "Its balance, as of `index`.", schema: z.object({ index: z.int() }).and(accountSchema) },
      },
      handle: ({ params: { name }, query, signal }) =>
        whenFresh(replica, { ...query, signal }, () => {
          const balance = balanceOf(contracts.machine, name);
          return balance === undefined
            ? problem("not-found", `there is no account ${name}`)
            : json({ index: index(), name, balance });
        }),
    }),
    route({
      id: "query",
      method: "POST",
      path: "/v1/query",
      scope: ["read"],
      onlyReads: true,
      summary: "Evaluates an expression over a contract's state",
      about:
        "This gateway's copy of the ledger answers, or the validators for a receipt. With `atLeast`, it first waits until that entry has taken effect.",
      query: { receipt: receiptParameter(), stale: staleParameter() },
      body: {
        about: "A published module, and an expression of its language.",
        schema: questionSchema,
      },
      answers: { 200: { about: "The value.", schema: queryResultSchema } },
      handle: (call) => queryAnswer(replica, prover, versions, call),
    }),
    lastRequestRoute(replica),
    ...moduleRoutes(replica),
  ];
}

function lastRequestRoute(replica: Replica & Freshness): Route {
  return route({
    id: "getLastRequest",
    method: "GET",
    path: "/v1/clients/{client}",
    scope: signerScopes,
    summary: "The highest request number that a client has used, and its quota",
    about: "As far as this gateway has read the log. A program that signs its commands numbers them above it.",
    params: { client: z.int().min(0) },
    answers: {
      200: {
        about: "`request` is 0 if it has used none.",
        schema: z.object({ request: z.int(), usedBytes: z.int(), quotaBytes: z.number() }),
      },
    },
    handle: async ({ params }) => {
      // No 503 after the wait: an outdated number is still a useful hint.
      await waitForEntry(replica, replica.written.index);
      const { usedBytes, quotaBytes } = useOf(replica.state.machine.contracts.machine, params.client);
      return json({ request: replica.state.highestRequest(params.client as ClientId), usedBytes, quotaBytes });
    },
  });
}

function moduleRoutes(replica: Replica & Freshness): readonly Route[] {
  const { names } = replica.state.machine.contracts.machine;
  return [
    route({
      id: "listModules",
      method: "GET",
      path: "/v1/modules",
      scope: ["read"],
      summary: "The published contracts",
      query: freshness,
      answers: {
        200: {
          about: "`modules`, each with its commands and tables.",
          schema: z.object({ index: z.int(), modules: z.array(moduleSummarySchema) }),
        },
      },
      handle: ({ query, signal }) =>
        whenFresh(replica, { ...query, signal }, () => {
          // The versions of this moment: entries take effect between the slices.
          const versions = [...names.keys()].sort().map((path) => ({ path, hash: names.get(path)?.current ?? "" }));
          return withList(
            json({ index: replica.state.appliedIndex() }),
            "modules",
            summariesOf(replica, versions),
            JSON.stringify,
          );
        }),
    }),
    route({
      id: "getModule",
      method: "GET",
      path: "/v1/modules/{path*}",
      scope: ["read"],
      params: { path: z.string() },
      query: freshness,
      summary: "A published contract with its source",
      answers: { 200: { about: "Its newest version.", schema: moduleSchema } },
      handle: ({ params: { path }, query, signal }) =>
        whenFresh(replica, { ...query, signal }, async () => {
          if (!names.has(path) && !(await waitUntilCurrent(replica, signal))) return behind(replica.progress());
          const module = describe(replica, path, names.get(path)?.current ?? "");
          const checked = publishedSources(replica)(path);
          return module === undefined || checked === undefined
            ? problem("not-found", `no module ${path} is published`)
            : json({ index: replica.state.appliedIndex(), ...module, interface: interfaceOfModule(checked) });
        }),
    }),
  ];
}

/** The demo's module keeps the first names in order. */
function accountsOf(machine: Machine): object[] {
  const names = rowOf(machine, "firstNames", 0) as List | undefined;
  return (names?.items ?? []).map((name) => ({ name, balance: balanceOf(machine, name as string) }));
}

function balanceOf(machine: Machine, name: string): string | undefined {
  const balance = rowOf(machine, "balances", name) as Rat | undefined;
  return balance === undefined ? undefined : `${balance.n}%${balance.d}`;
}

function rowOf(machine: Machine, name: string, key: Value): Value | undefined {
  const tables = moduleNamed(machine, demoPath)?.tables;
  return tables?.find(({ table }) => table.shape.name === name)?.table.row(key)?.value;
}

type Described = {
  readonly path: string;
  readonly hash: string;
  readonly commands: readonly string[];
  readonly tables: readonly string[];
  readonly source: string;
};

function* summariesOf(
  replica: Replica,
  versions: readonly Pick<Described, "path" | "hash">[],
): Generator<object, void, undefined> {
  for (const { path, hash } of versions) {
    const module = describe(replica, path, hash);
    if (module !== undefined) yield { path, hash, commands: module.commands, tables: module.tables };
  }
}

function describe({ state }: Replica, path: string, hash: string): Described | undefined {
  const { machine, checked } = state.machine.contracts;
  const core = checked.get(hash)?.core;
  const published = machine.modules.get(hash);
  if (core === undefined || published === undefined) return undefined;
  const commands = core.commands.map(({ name, params, result }) => {
    const shown = params.map((one) => `${one.name} : ${showType(one.type)}`).join(", ");
    return `${name}(${shown}) -> ${showType(result)}`;
  });
  const tables = core.tables.map((table) => `${table.name} : ${showType(table.key)} => ${showType(table.value)}`);
  return { path, hash, commands, tables, source: published.source };
}

function queryAnswer(...[replica, prover, versions, call]: Parameters<typeof answerQuery>): Promise<Answer> {
  const answer = (): Promise<Answer> => answerQuery(replica, prover, versions, call);
  const usesNames = replica.state.genesis.application === undefined && namesUsedIn(call.body.expression).length > 0;
  const wait = { signal: call.signal, mayBeStale: call.query.stale === 1 };
  return usesNames ? readWithMembers(replica, wait, answer) : answer();
}

async function answerQuery(
  replica: Source,
  prover: Prover,
  versions: VersionWatch,
  { body, query, signal, warnings }: Call<{ receipt: number; stale: number }, z.output<typeof questionSchema>>,
): Promise<Answer> {
  const { module, atLeast } = body;
  const isOpaque = replica.state.genesis.application !== undefined;
  const members = namedMembersOf(replica.newest().configuration);
  const named = isOpaque ? ({ ok: true, value: body.expression } as const) : resolveNames(members, body.expression);
  if (!named.ok) return problem("malformed", `expression: ${named.reason}`);
  const expression = named.value;
  if (!isOpaque) warnings.push(...warningsOfNames(members, body.expression));
  const text = new TextEncoder().encode(`${module}\n${expression}`);
  if (text.length > questionBytesMax) return problem("malformed", `a query has at most ${questionBytesMax} bytes`);
  const fromReplica = (more: object = {}): Promise<Answer> =>
    whenFresh(replica, { signal, atLeast, stale: query.stale }, async () => {
      const lacksModule = !isOpaque && !replica.state.machine.contracts.machine.names.has(module);
      let outcome = await queryInTurns(replica.checker, text, signal);
      // An upgrade may add the field or the function that it names.
      if (outcome?.ok === false && (lacksModule || (!isOpaque && outcome.text.startsWith(uncheckedText)))) {
        if (!(await untilModuleIsCurrent(replica, module, versions, signal))) return behind(replica.progress());
        outcome = await queryInTurns(replica.checker, text, signal);
      }
      if (outcome === undefined && signal.aborted) return behind(replica.progress());
      return outcome === undefined
        ? problem("malformed", "this query takes too long to check here; with ?receipt=1 the validators answer it")
        : answerWith(replica.state.appliedIndex(), outcome, more, warnings);
    });
  if (query.receipt === 0) return fromReplica();
  const options = {
    atLeast: Math.max(atLeast, replica.written.index),
    signal: AbortSignal.timeout(atLeastMs * replica.timeoutScale),
  };
  return queryWithReceipt(prover, `${module}\n${expression}`, options).then(
    ({ index, outcome, receipt, noReceipt }) =>
      answerWith(index, showOutcome(outcome), { receipt, noReceipt }, warnings),
    (error: unknown) => fromReplica({ receipt: null, noReceipt: `no answer from the validators: ${error}` }),
  );
}

function answerWith(index: number, { ok, text }: Outcome, more: object, warnings: string[]): Answer {
  warnings.push(...adviceOnAnswer(text));
  return json({ index, ok, text, ...typedAnswer({ ok, text }), ...more });
}
