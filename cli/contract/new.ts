/** `juno new`: copies the example application, and writes the types of its contracts. */
import { cpSync, existsSync, readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { interfaceOfModule } from "../../client/contracts/written-call.ts";
import { because } from "../../config/files/because.ts";
import { shellWord } from "../../config/juno-command.ts";
import { writeTypes } from "../../hopper/json/write-types.ts";
import { type Context, fail } from "../context.ts";
import { exitCodes } from "../exit-codes.ts";
import { loadFiles } from "../hopper/load-file.ts";

/** In the package, this file is one folder deeper, in `dist`. */
const root = join(import.meta.dirname, import.meta.filename.endsWith(".ts") ? "../.." : "../../..");

export function newApplication(this: Context, _flags: object, folder: string): void {
  try {
    if (existsSync(folder) && readdirSync(folder).length > 0) throw new Error("is not empty");
    cpSync(join(root, "examples", "shop"), folder, { recursive: true });
    // npm leaves a file of this name out of a package.
    writeFileSync(join(folder, ".gitignore"), "node_modules/\njuno-data/\n*.sqlite*\n");
    for (const { module } of loadFiles(this, [join(folder, "shop.hop"), "std/money"])) {
      const described = interfaceOfModule(module.module);
      writeFileSync(join(folder, `${described.path.split("/").at(-1)}.ts`), writeTypes(described));
    }
  } catch (error) {
    fail(this, exitCodes.usage, `${folder}: ${because(error)}; choose another folder`);
    return;
  }
  const steps = [
    `cd ${shellWord(folder)}`,
    ...(root.includes("node_modules") ? [] : [`npm install ${shellWord(root)}`]),
    "npx juno up                  and in another terminal:",
    "npx juno contract publish std/money shop.hop",
    "node service.ts",
  ];
  this.process.stdout.write(`Created ${folder}. Next:\n${steps.map((step) => `  ${step}\n`).join("")}`);
}
