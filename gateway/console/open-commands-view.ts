/** Lists, above every view, the commands that were sent from this browser and have no known result. */
import { type ComponentChild, h } from "preact";
import { useState } from "preact/hooks";
import { Answered, useAnswer } from "./answer.ts";
import type { Api } from "./api.ts";
import type { OpenCommand } from "./open-commands.ts";

export function OpenCommands({ api }: { readonly api: Api }): ComponentChild {
  const { answer, ask } = useAnswer();
  const [, setForgotten] = useState<OpenCommand>();
  const { commands } = api;
  const forget = (open: OpenCommand): void => {
    commands.forget(open);
    setForgotten(open);
  };
  const rows = commands
    .list()
    .map((open) =>
      h(
        "p",
        { key: open.key, class: "lag open-command" },
        h(
          "strong",
          null,
          `Your command of ${new Date(open.sentAt).toISOString().slice(0, 19).replace("T", " ")} UTC has no known result. `,
        ),
        h("code", null, textOf(open)),
        " ",
        h("button", { type: "button", onClick: () => ask(() => commands.send(open.command)) }, "Complete it"),
        " ",
        h("button", { type: "button", onClick: () => forget(open) }, "Forget"),
      ),
    );
  return [rows, answer !== undefined && h(Answered, { api, answer })];
}

function textOf({ command }: OpenCommand): string {
  if (typeof command === "string") return command;
  return "module" in command ? `${command.module}.${command.command} ${JSON.stringify(command.args)}` : "";
}
