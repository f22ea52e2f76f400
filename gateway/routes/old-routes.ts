/**
 * The routes of the original Juno, for programs that were written for it. Once a caller is admitted they answer 200, and say in `status` whether a request
 * was understood. SWIFT messages and queries of the ledger are not among them.
 */
import { z } from "zod";
import { showOutcome } from "../../client/shown-outcome.ts";
import type { Sent } from "../commands/commands.ts";
import { findCommand, type Sender, waitForResults } from "../commands/keyed-commands.ts";
import { checkText } from "../http/check-request.ts";
import { detailOf, type Failure } from "../http/command-answers.ts";
import { type Answer, type Call, json, plainText, type Route, route } from "../http/route.ts";
import { adviceOf } from "../http/warnings.ts";
import { withList } from "../http/with-list.ts";
import { inSlices } from "../in-slices.ts";
import { bodyBytesMax, pollBytesMax, underWayMax, unknownNamesMax, waitMax } from "../limits.ts";
import { beforeShowing } from "../replica/fresh-reads.ts";
import { maySee, submitByKey } from "./command-routes.ts";

const account = z.string().regex(/^\s*\S+\s*$/, "expected a name without blanks");
const amount = z.union([z.string(), z.number()]).describe("A number, or a fraction such as 3%2.");
/** The original Juno ignored them too. */
const unread = { data: z.unknown().optional(), digest: z.unknown().optional() };
/** Unknown members next to an account alone are refused: any of them may be a misnamed amount. */
const creation = z.strictObject({ account, ...unread });
const anyPayload = z.object({
  code: z.string().optional(),
  account: account.optional(),
  amount: amount.optional(),
  ...unread,
});
const sending = { method: "POST", headers: { "Idempotency-Key": "As for /v1/commands." } } as const;

const submitted = z.object({ status: z.enum(["Success", "Failure"]), cmdid: z.string(), message: z.string() });
const polled = z.object({
  status: z
    .enum(["ACCEPTED", "PENDING", "ERROR"])
    .describe("ACCEPTED: in the log, perhaps refused. PENDING: poll again. ERROR: unknown; it may have taken effect."),
  cmdid: z.string(),
  logidx: z.int(),
  message: z.string(),
  payload: z.string(),
});
type Submitted = z.output<typeof submitted>;

export function oldRoutes(sender: Sender): readonly Route[] {
  const one = (payload: z.output<typeof anyPayload>, call: Call) => send(sender, [commandOf(payload)], call).then(json);
  return [
    route({
      ...sending,
      id: "oldHopper",
      path: "/hopper",
      scope: ["demo"],
      summary: "Sends a command and returns its text, as in the original Juno",
      body: {
        about: "The command.",
        type: "text/plain",
        schema: z.string(),
        asJson: (text) => JSON.stringify(text.trim()),
      },
      answers: { 200: { about: "Its result, or why there is none.", type: "text/plain" } },
      onMalformed: async ({ reason }) => plainText(reason),
      handle: async (call) => plainText(await textOf(sender, call.body, call)),
    }),
    oldRoute(
      { id: "oldCreate", path: "accounts/create", summary: "Makes an account" },
      z.object({ account, ...unread }),
      one,
    ),
    oldRoute(
      { id: "oldAdjust", path: "accounts/adjust", summary: "Adds to an account" },
      z.object({ account, amount, ...unread }),
      one,
    ),
    oldRoute(
      { id: "oldTransact", path: "transact", summary: "Sends a command" },
      z.object({ code: z.string(), ...unread }),
      one,
    ),
    oldRoute(
      { id: "oldBatch", path: "cmd/batch", summary: "Sends several of these payloads, each as JSON text" },
      z.object({ cmds: z.array(z.string()).min(1).max(underWayMax) }),
      ({ cmds }, call) => sendBatch(sender, cmds, call).then(json),
    ),
    oldRoute(
      {
        id: "oldPoll",
        path: "poll",
        summary: "Says what became of commands",
        onlyReads: true,
        answer: z.union([z.object({ results: z.array(polled) }), submitted]),
      },
      z.object({ cmdids: z.array(z.union([z.string(), z.number()])) }),
      ({ cmdids }, call) => pollAll(sender, cmdids, call),
    ),
  ];
}

function oldRoute<Payload>(
  {
    path,
    summary,
    answer = submitted,
    ...rest
  }: Pick<Route, "id" | "path" | "summary" | "onlyReads"> & { readonly answer?: z.ZodType },
  payload: z.ZodType<Payload>,
  handle: (payload: Payload, call: Call) => Promise<Answer>,
): Route {
  return route({
    ...(rest.onlyReads ? { method: "POST" } : sending),
    ...rest,
    path: `/api/juno/v1/${path}`,
    scope: rest.onlyReads ? ["read", "demo"] : ["demo"],
    summary: `${summary}, as in the original Juno`,
    body: {
      about: "`digest` is ignored.",
      schema: z.object({ payload, digest: unread.digest }),
      asJson: withFractions,
    },
    answers: { 200: { about: "With the status `Failure`, nothing was sent.", schema: answer } },
    onMalformed: async ({ reason }) => json(malformed(reason)),
    handle: (call) => handle(call.body.payload, call),
  });
}

/** Rewrites each decimal `amount` as a fraction before the text is parsed, which would round it: 1.25 is 125%100. */
function withFractions(text: string): string {
  const decimal = /(?<!\\)"amount"\s*:\s*(-?\d+)(?:\.(\d+))?(?:[eE]([-+]?\d{1,3}))?(?=\s*[,}])/g;
  let zeros = 0;
  return text.replace(decimal, (_, whole: string, part = "", exponent = "0") => {
    const places = part.length - Number(exponent);
    zeros += Math.abs(places);
    if (zeros > bodyBytesMax) throw new RangeError("the amounts have too many digits");
    return `"amount":"${whole}${part}${"0".repeat(Math.max(0, -places))}%1${"0".repeat(Math.max(0, places))}"`;
  });
}

function commandOf(payload: z.output<typeof anyPayload>): string {
  if (payload.code !== undefined) return payload.code;
  return payload.amount === undefined
    ? `CreateAccount ${payload.account}`
    : `AdjustAccount ${payload.account} ${payload.amount}`;
}

async function sendBatch(sender: Sender, texts: readonly string[], call: Call): Promise<Submitted> {
  const advice = adviceOf({ ...sending, path: "/api/juno/v1/cmd/batch" });
  const warned = new Set<string>();
  const given: string[] = [];
  for await (const text of inSlices(texts)) {
    const read = checkText({ schema: anyPayload, asJson: withFractions }, advice, text);
    const isClear = read.ok && (read.value.code ?? (read.value.account && read.value.amount)) !== undefined;
    const payload = isClear || !read.ok ? read : checkText({ schema: creation }, advice, text);
    if (!payload.ok) return malformed(`cmds[${given.length}]: ${payload.reason}`);
    const { code, account: name, amount: sum } = read.ok ? read.value : {};
    const unused =
      code !== undefined && (name ?? sum) !== undefined ? ["account and amount were ignored next to code"] : [];
    for (const warning of [...(payload.warnings ?? []), ...unused]) {
      if (warned.size < unknownNamesMax && !warned.has(warning))
        call.warnings.push(`cmds[${given.length}]: ${warning}`);
      warned.add(warning);
    }
    given.push(commandOf(payload.value));
  }
  return send(sender, given, call);
}

/** Answers as soon as the commands are sent. The id of several is that of the last one, which takes effect after the others. */
async function send(sender: Sender, given: readonly string[], call: Call): Promise<Submitted> {
  const last = await lastSent(sender, given, 0, call);
  if ("code" in last) return { status: "Failure", cmdid: "", message: detailOf(last) };
  const count = last.position + 1;
  const message = count === given.length ? "" : `only the first ${count} commands are sent so far`;
  return { status: "Success", cmdid: `${sender.commands.client.id}-${last.request}`, message };
}

/** The last command that is signed after this time; a failure only if none ever will be. */
async function lastSent(sender: Sender, given: readonly string[], ms: number, call: Call): Promise<Sent | Failure> {
  const submission = await submitByKey(sender, call, given);
  if ("code" in submission) return submission;
  const { sent } = submission;
  await waitForResults(sender.commands, submission, ms, call.signal);
  const last = sent.findLast(({ request }) => request !== undefined) ?? sent[0]?.failure;
  if (last === undefined) throw new Error("assert: a command is signed or taken back");
  return last;
}

function malformed(reason: string): Submitted {
  return { status: "Failure", cmdid: "", message: `Malformed input, could not decode input JSON. ${reason}` };
}

async function pollAll(sender: Sender, ids: readonly (string | number)[], { caller }: Call): Promise<Answer> {
  const texts: string[] = [];
  const shown: Sent["receipt"][] = [];
  let letters = 0;
  for await (const id of inSlices(ids.filter((one) => one !== ""))) {
    const [, client, request] = /^(\d+)-(\d+)$/.exec(String(id)) ?? [];
    const found = findCommand(sender.commands, Number(client), Number(request));
    const sent = found !== undefined && maySee(caller, found) ? found : undefined;
    const text = JSON.stringify(poll(sent, String(id)));
    shown.push(sent?.receipt);
    letters += text.length;
    if (letters > pollBytesMax)
      return json({ status: "Failure", cmdid: "", message: `the results are too large; poll ${texts.length} at most` });
    texts.push(text);
  }
  await beforeShowing(sender.replica, shown);
  return withList(json({}), "results", texts, String);
}

function poll(sent: Sent | undefined, cmdid: string): z.output<typeof polled> {
  if (sent?.receipt !== undefined) {
    const { index, outcome } = sent.receipt;
    return { status: "ACCEPTED", cmdid, logidx: index, message: "", payload: showOutcome(outcome).text };
  }
  const message = sent === undefined ? "unknown command" : sent.failure && detailOf(sent.failure);
  return {
    status: sent?.envelope === undefined ? "ERROR" : "PENDING",
    cmdid,
    logidx: -1,
    message: message ?? "",
    payload: "",
  };
}

async function textOf(sender: Sender, text: string, call: Call): Promise<string> {
  const sent = await lastSent(sender, [text], waitMax * 1000, call);
  if ("code" in sent) return detailOf(sent);
  if (sent.receipt === undefined) return `request ${sent.request} may still take effect`;
  await beforeShowing(sender.replica, [sent.receipt]);
  return showOutcome(sent.receipt.outcome).text;
}
