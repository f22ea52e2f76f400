/** The process that run-hosts.ts starts in the namespace of the bridge. Its last argument is the job. */
import type { Context } from "../../../cli/context.ts";
import { outliveOutput } from "../../../cluster/ops/launch/stop-signals.ts";
import { type BridgeJob, runOnHosts } from "./run-hosts.ts";

const { stdin, stdout, stderr, env, argv } = process;
const job: BridgeJob = JSON.parse(argv[2] ?? "null");
const context: Context = { process: { stdin, stdout, stderr, env } };
outliveOutput();
await runOnHosts(context, job, { ok: true, value: job.hosts });
process.exitCode = context.process.exitCode;
