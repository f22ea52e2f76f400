import { eventually } from "../eventually.ts";
import { askAt } from "./configured-gateway.ts";

/** Waits for an answer that says more than "later". The gateway may restart meanwhile. */
export function settled(url: string, token?: string): ReturnType<typeof askAt> {
  let last: unknown;
  return eventually(
    () => `${url}: ${last}`,
    async () => {
      const answer = await askAt(url, { token }).catch(() => undefined);
      last = answer?.detail ?? answer?.text;
      return answer?.status < 500 ? answer : undefined;
    },
  );
}
