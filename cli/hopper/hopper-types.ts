/** `juno hopper types`: prints a module's interface and its types for TypeScript. */
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { writeTypes } from "../../hopper/json/write-types.ts";
import type { Context } from "../context.ts";
import { loadFiles } from "./load-file.ts";

export type HopperTypesFlags = { readonly json: boolean };

export function hopperTypes(this: Context, { json }: HopperTypesFlags, file: string): void {
  for (const loaded of loadFiles(this, [file])) {
    const module = interfaceOfModule(loaded.module.module);
    this.process.stdout.write(json ? `${JSON.stringify(module)}\n` : writeTypes(module));
  }
}
