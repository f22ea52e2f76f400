/** Finds principals in a module for which nobody can sign: coins that are sent to one are lost. */
import { parseModule } from "../../hopper/check/reader/parse.ts";
import { deadKeyIn, type NamedMember } from "../../hopper/json/member-names.ts";
import type { Source } from "../../hopper/tools/load-modules.ts";

/** Tests and laws do not count, since names of keys are usual there. */
export function deadKeyOfModule(members: readonly NamedMember[], { file, text }: Source): string | undefined {
  const trials = parseModule(text).tree.declarations.filter(({ kind }) => kind === "test" || kind === "law");
  const code = trials.reduceRight((rest, { span }) => rest.slice(0, span.start) + rest.slice(span.end), text);
  const dead = deadKeyIn(members, code);
  return dead && `${file}: ${dead}`;
}
