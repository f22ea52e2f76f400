/** Finds the route for a path, and reads the parameters in it. */
import type { RawCall, ServedRoute } from "./route.ts";

type Compiled = { readonly route: ServedRoute; readonly pattern: RegExp };
export type Router = readonly Compiled[];

export type Match =
  | { readonly kind: "found"; readonly route: ServedRoute; readonly params: RawCall["params"] }
  /** The path is known, but not with this method. */
  | { readonly kind: "method"; readonly allowed: readonly string[] }
  | { readonly kind: "none" };

export function createRouter(routes: readonly ServedRoute[]): Router {
  return routes.map((route) => {
    const escaped = route.path.replace(/[.+?^$()|[\]\\]/g, "\\$&");
    const source = escaped.replace(/\{(\w+)(\*?)\}/g, (_, name, rest) => `(?<${name}>${rest === "" ? "[^/]+" : ".+"})`);
    return { route, pattern: new RegExp(`^${source}$`) };
  });
}

/** The first route in the order of the table whose path fits. */
export function matchRoute(router: Router, method: string, path: string): Match {
  const wanted = method === "HEAD" ? "GET" : method;
  const allowed = new Set<string>();
  for (const { route, pattern } of router) {
    const found = pattern.exec(path);
    if (found === null) continue;
    allowed.add(route.method);
    if (route.method === "GET") allowed.add("HEAD");
    if (route.method !== wanted) continue;
    const params = Object.entries(found.groups ?? {}).map(([name, text]) => [name, decoded(text)] as const);
    if (params.some(([, text]) => text === undefined)) return { kind: "none" };
    return { kind: "found", route, params: Object.fromEntries(params) as RawCall["params"] };
  }
  return allowed.size === 0 ? { kind: "none" } : { kind: "method", allowed: [...allowed, "OPTIONS"] };
}

function decoded(text: string): string | undefined {
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined;
  }
}
