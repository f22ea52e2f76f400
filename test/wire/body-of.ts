import type { Body, BodyCase } from "../../wire/types.ts";

export type BodyOf<Case extends BodyCase> = Extract<Body, { $case: Case }>["value"];
