/** `juno gateway`: runs the HTTP gateway until a signal stops it. */
import { gatewayDrainMs, stuckMs } from "../../cluster/http/limits.ts";
import { endProcess } from "../../cluster/ops/launch/end-process.ts";
import { listenToStopSignals, logStop, outliveOutput } from "../../cluster/ops/launch/stop-signals.ts";
import { openTextLog } from "../../cluster/text-log.ts";
import { readGatewayConfig } from "../../config/gateway-config.ts";
import { addMissingToken } from "../../gateway/callers/edit-callers.ts";
import { startGateway } from "../../gateway/start-gateway.ts";
import { overridesOf } from "../cluster/overrides.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";

export type GatewayFlags = { readonly config: string; readonly set?: readonly string[] };

export async function gateway(this: Context, flags: GatewayFlags): Promise<void> {
  outliveOutput();
  const signals = listenToStopSignals();
  signals.kill.addEventListener("abort", () => endProcess(exitCodes.failed), { once: true });
  const overrides = overridesOf(flags.set ?? []);
  const read = () => (overrides.ok ? readGatewayConfig(flags.config, this.process.env, overrides.value) : overrides);
  const found = read();
  const tokenNote = found.ok ? addMissingToken(flags.config, found.value) : undefined;
  const config = tokenNote === undefined ? found : read();
  if (!config.ok) {
    signals.dispose();
    fail(this, exitCodes.usage, config.reason);
    return;
  }
  const logger = openTextLog("gateway");
  if (tokenNote !== undefined) logger.warn(tokenNote);
  logStop(signals.stop, logger);
  const started = await startGateway(config.value, {
    env: this.process.env,
    onNote: (level, text) => logger[level](text),
    onAccess: (access) => logger.info(access, "request"),
    source: { file: flags.config, read },
    signal: signals.stop,
  });
  if (!started.ok) {
    signals.dispose();
    if (started.lacksVersion && signals.stop.aborted) return;
    fail(this, started.configuration ? exitCodes.usage : exitCodes.failed, started.reason);
    return;
  }
  logger.info({ url: started.value.url, pid: process.pid }, "listening");
  if (!signals.stop.aborted) {
    await new Promise((resolve) => signals.stop.addEventListener("abort", resolve, { once: true }));
  }
  const late = setTimeout(() => {
    logger.fatal("the gateway cannot finish shutting down; check the disk");
    endProcess(exitCodes.failed);
  }, gatewayDrainMs + stuckMs);
  await started.value.stop();
  clearTimeout(late);
  signals.dispose();
  const failure = started.value.failure();
  if (failure !== undefined) fail(this, exitCodes.failed, `the gateway has stopped with a failure: ${failure}`);
}
