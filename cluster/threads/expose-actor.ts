/**
 * Lets the main thread call an actor over Comlink, and ends the actor's thread, and with it the node, when a call fails.
 *
 * Comlink catches what a called method throws and sends it to the caller, which may not wait for an answer, or may ignore the error because
 * the node is stopping. The actor would then go on and vote with an unknown state.
 */
import type { MessagePort } from "node:worker_threads";
import { expose } from "comlink";
import { endpointOf } from "../../pools/endpoint.ts";
import type { Control } from "./boot.ts";

export function exposeActor(control: Control, port: MessagePort): void {
  const calls = Object.entries(control).map(([name, method]) => [name, fatalIfItFails(control, method)] as const);
  expose(Object.fromEntries(calls), endpointOf(port));
}

/** Throws the error outside of any promise, where nothing catches it. */
export function endThread(error: unknown): void {
  queueMicrotask(() => {
    throw error;
  });
}

type Call = (...args: readonly unknown[]) => Promise<unknown>;

function fatalIfItFails(control: Control, method: Call): Call {
  return async (...args) => {
    try {
      return await Reflect.apply(method, control, args);
    } catch (error) {
      endThread(error);
      // The caller learns of it when the thread ends, with the thread's name.
      return new Promise<never>(() => undefined);
    }
  };
}
