/** Turns off the routes that have no meaning in a cluster with its own application. */
import { contractsOffText } from "../state-machine/application.ts";
import type { Genesis } from "../wire/types.ts";
import { problem } from "./http/problems.ts";
import type { Route } from "./http/route.ts";

/** The list of modules stays, since programs read the gateway's index from it. */
const ofContracts = /^\/(v1\/(accounts|books|deals|flood|tables|modules\/)|api\/juno\/|hopper$)/;

export function unlessOff(route: Route, { application }: Genesis): Route {
  if (application === undefined || !ofContracts.test(route.path)) return route;
  return { ...route, handle: async () => problem("off", contractsOffText) };
}
