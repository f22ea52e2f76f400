import { pathOf } from "../flags.ts";

export const applicationFlag = {
  kind: "parsed",
  parse: (text: string): string => pathOf(text),
  brief: "A JavaScript module that the cluster runs instead of contracts",
  placeholder: "file",
  optional: true,
} as const;
