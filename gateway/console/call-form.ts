/** A form for one command of a contract, with a control for each part of its arguments. The gateway's client signs. */

import { type ComponentChild, h } from "preact";
import { useCallback, useState } from "preact/hooks";
import type { Shape } from "../../hopper/ir/ir.ts";
import { constructorsOf } from "../../hopper/json/columns.ts";
import type { Encoded } from "../../hopper/json/encode-json.ts";
import {
  type CommandInterface,
  type Field,
  fieldsOf,
  type ModuleInterface,
  type NamedShapes,
} from "../../hopper/json/interface.ts";
import { booksModule } from "../../sdk/books.ts";
import type { Call } from "../../sdk/index.ts";
import type { Api } from "./api.ts";
import { messageOf } from "./format.ts";
import { failure } from "./parts.ts";
import { parseInput } from "./read-input.ts";
import { repeatButton, SentView } from "./sent-view.ts";
import { useIntent } from "./use-intent.ts";

/** The id of the list of members' names. */
export const membersList = "members";

/** Deeper records are written as JSON: a type may contain itself. */
const depthMax = 3;

const hints: Partial<Record<Shape["of"], string>> = {
  Int: "a whole number",
  Nat: "a whole number",
  Rat: "1.5 or 3%2",
  Duration: "milliseconds",
  Time: "2027-01-31 or 2027-01-31T12:00:00Z",
  Bytes: "0x01ff",
  Id: "0x01ff",
  Principal: "a member's name, or key:HASH",
  Text: "",
};

/** A control, or the controls of a record's fields. `place` is its label, such as `from.owner`. */
type Part = Field & { readonly place: string; readonly fields: readonly Part[] | undefined };

function partsOf(fields: readonly Field[], shapes: NamedShapes, above: readonly string[] = []): readonly Part[] {
  return fields.map((field) => {
    const path = [...above, field.name];
    const [only, another] = constructorsOf(field.shape, shapes);
    const isRecord = only !== undefined && another === undefined && path.length < depthMax;
    return { ...field, place: path.join("."), fields: isRecord ? partsOf(fieldsOf(only), shapes, path) : undefined };
  });
}

function controlOf({ place, shape, fields }: Part, shapes: NamedShapes): ComponentChild {
  if (fields !== undefined) return fields.map((field) => controlOf(field, shapes));
  const constructors = constructorsOf(shape, shapes);
  const choices = shape.of === "Bool" ? ["false", "true"] : constructors.map(({ name }) => name);
  // With the prefix, no control hides a property of its form.
  const name = `args.${place}`;
  const example = constructors
    .map((one) => (one.fields.length === 0 ? one.name : `{"$":"${one.name}",…}`))
    .join(" or ");
  const control =
    choices.length > 0 && constructors.every((one) => one.fields.length === 0)
      ? h(
          "select",
          { name },
          choices.map((choice) => h("option", null, choice)),
        )
      : h("input", {
          name,
          placeholder: hints[shape.of] ?? (example || "a JSON array"),
          autocomplete: "off",
          spellcheck: false,
          ...(shape.of === "Principal" && { list: membersList }),
        });
  return h("label", { key: place }, h("span", null, place), control);
}

function valuesOf(parts: readonly Part[], form: FormData): Record<string, unknown> {
  const valueOfPart = ({ place, shape, fields }: Part): unknown =>
    fields === undefined
      ? parseInput(String(form.get(`args.${place}`)), shape, `Not sent: ${place}`)
      : valuesOf(fields, form);
  return Object.fromEntries(parts.map((part) => [part.name, valueOfPart(part)]));
}

function gasOf(form: FormData): number {
  const text = String(form.get("gas")).trim();
  if (!/^\d{1,15}$/.test(text)) throw new Error("Not sent: most gas: expected a whole number");
  return Number(text);
}

function callOf(module: string, command: string, parts: readonly Part[], form: FormData): Encoded<Call> {
  try {
    return { ok: true, value: { module, command, args: valuesOf(parts, form), gas: gasOf(form) } };
  } catch (error) {
    return { ok: false, reason: messageOf(error) };
  }
}

type Props = {
  readonly api: Api;
  readonly module: ModuleInterface;
  readonly command: CommandInterface;
  readonly signature: string;
  /** The name of the gateway's client. */
  readonly signer: string;
};

export function CallForm({ api, module, command, signature, signer }: Props): ComponentChild {
  const [isOpen, setOpen] = useState(false);
  const parts = isOpen ? partsOf(command.params, module.shapes) : [];
  const [fields, setFields] = useState<FormData>();
  const readFields = useCallback((element: HTMLFormElement | null) => {
    if (element !== null) setFields(new FormData(element));
  }, []);
  const call = fields && callOf(module.path, command.name, parts, fields);
  const form = useIntent(api, call?.ok ? call.value : undefined);
  const [problem, setProblem] = useState<string>();
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    setProblem(call?.ok === false ? call.reason : undefined);
    form.send();
  };
  const onInput = ({ currentTarget }: { readonly currentTarget: HTMLFormElement }): void => {
    setProblem(undefined);
    readFields(currentTarget);
  };
  const gas = h("input", { name: "gas", defaultValue: "100000", inputMode: "numeric" });
  return h(
    "details",
    { class: "call", onToggle: () => setOpen(true) },
    h("summary", null, h("code", null, signature)),
    isOpen &&
      h(
        "form",
        { ref: readFields, onSubmit, onInput, "aria-label": command.name },
        parts.map((part) => controlOf(part, module.shapes)),
        h("label", null, h("span", null, "most gas"), gas),
        h("button", { class: "primary" }, "Call"),
        repeatButton(form),
        h(
          "p",
          { class: "hint" },
          `Only ${signer} signs here. To sign as another client, use `,
          h("code", null, "juno contract call"),
          ".",
        ),
        module.path === booksModule &&
          h("output", { class: "hint" }, "Amounts are whole numbers of the smallest unit here, such as cents."),
        problem === undefined
          ? h(SentView, { api, sent: form.sent, typing: { shape: command.result, shapes: module.shapes } })
          : failure(problem),
      ),
  );
}
