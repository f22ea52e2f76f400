/** Requests to the gateway that this page comes from. */
import { GatewayError } from "../../sdk/errors.ts";
import { type Gateway, openGateway } from "../../sdk/http.ts";

/** Each browser has its own words for a broken connection, and none of them names the gateway. */
export class NoAnswer extends Error {
  constructor(cause?: unknown) {
    super("The gateway does not answer.", { cause });
  }
}

export function openPageGateway(token: string | undefined): Gateway {
  // A proxy may serve the page under a path.
  const gateway = openGateway(new URL(".", location.href).href, token);
  return {
    ...gateway,
    request: (path, options) => gateway.request(path, options).catch(throwNoAnswer),
    json: <T>(...args: Parameters<Gateway["json"]>) => gateway.json<T>(...args).catch(throwNoAnswer),
  };
}

/** Throws the gateway's own refusals unchanged. A status of 500 or more without a code is from a proxy whose gateway is down. */
export function throwNoAnswer(error: unknown): never {
  const isRefusal = error instanceof GatewayError && (error.status < 500 || error.code !== "");
  throw isRefusal ? error : new NoAnswer(error);
}
