/** Generates the OpenAPI document from the table of routes, so that it cannot differ from them. */
import { z } from "zod";
import { jsonSchemaOf } from "./check-request.ts";
import { problemTable } from "./problems.ts";
import { type Content, json, type Route, route } from "./route.ts";
import { anyObject, problemAnswer } from "./schemas.ts";

/** The schemas that have an id, as far as they were used. */
type Components = Record<string, unknown>;

/** The description of some routes. */
export type ApiPart = { readonly paths: Record<string, Record<string, object>>; readonly schemas: Components };

/** The route of the document, which describes `routes`, itself, and the routes of another thread. No path may be in both parts. */
export function openapiRoute(routes: readonly Route[], describeOthers: () => Promise<ApiPart>, version: string): Route {
  let document: object | undefined;
  const own: Route = route({
    id: "getOpenApi",
    method: "GET",
    path: "/openapi.json",
    summary: "This description",
    scope: "open",
    isFile: true,
    answers: { 200: { about: "An OpenAPI 3.1 document.", schema: anyObject } },
    handle: async () => {
      document ??= openapi(await describeOthers(), describeRoutes([...routes, own]), version);
      return json(document);
    },
  });
  return own;
}

export function describeRoutes(routes: readonly Route[]): ApiPart {
  const schemas: Components = {};
  const paths: ApiPart["paths"] = {};
  const refusal = response(schemas, problemAnswer("The request was refused; `code` says why."), true);
  for (const one of routes) {
    const path = one.path.replace("*}", "}");
    paths[path] = { ...paths[path], [one.method.toLowerCase()]: operation(schemas, one, refusal) };
  }
  return { paths, schemas };
}

function openapi(others: ApiPart, own: ApiPart, version: string): object {
  const token = {
    type: "http",
    scheme: "bearer",
    description:
      "Needed unless the gateway has no tokens, and you connect directly as its own user or root, on Linux outside WSL. Each operation lists the scopes that allow it.",
  };
  return {
    openapi: "3.1.0",
    info: {
      title: "Juno",
      version,
      description: [
        "The HTTP gateway of a Juno cluster. Every answer names the fields and parameters that were ignored, in `warnings` and in the header Juno-Warnings.",
        "The header Juno-Cluster has the cluster's id, which a recovery changes. Juno-Behind has the number of entries that an old answer lacks.",
        "Errors have these codes, which keep their meaning in later versions. 429 and 503 have Retry-After.",
        problemTable(),
      ].join("\n\n"),
    },
    // Relative to this document, so that it holds under a proxy's sub-path.
    servers: [{ url: "." }],
    paths: { ...own.paths, ...others.paths },
    components: { schemas: { ...own.schemas, ...others.schemas }, securitySchemes: { token } },
  };
}

/** By the value of a route's parameter `format`. */
const fileTypes = { csv: "text/csv", hledger: "text/plain" };
const warnings = { type: "array", items: { type: "string" } };
const warningsHeader = {
  "Juno-Warnings": { description: "The warnings, as a JSON array.", schema: { type: "string" } },
};

function operation(schemas: Components, described: Route, refusal: object): object {
  const { id, summary, about, params = {}, query = {}, headers = {}, body, answers, scope, needsToken } = described;
  const parameters = [
    ...Object.entries(params).map(([name, schema]) => parameter(schemas, "path", name, schema)),
    ...Object.entries(query).map(([name, schema]) => parameter(schemas, "query", name, schema)),
    ...Object.entries(headers).map(([name, text]) =>
      parameter(schemas, "header", name, z.string().optional().describe(text)),
    ),
  ];
  const files = Object.entries(fileTypes).filter(([format]) => query.format?.safeParse(format).success);
  const responses = Object.entries(answers).map(([code, answer]) => {
    const { content, ...rest } = response(schemas, answer, !described.isFile);
    const others = code === "200" ? files.map(([, type]) => [type, { schema: { type: "string" } }]) : [];
    return [code, { ...rest, headers: warningsHeader, content: { ...content, ...Object.fromEntries(others) } }];
  });
  return {
    operationId: id,
    summary,
    description: about,
    parameters,
    requestBody: body && { required: true, ...response(schemas, body) },
    responses: { ...Object.fromEntries(responses), default: refusal },
    security: scope === "open" ? [] : [...(needsToken ? [] : [{}]), ...scope.map((kind) => ({ token: [kind] }))],
  };
}

function parameter(schemas: Components, place: string, name: string, form: z.ZodType): object {
  const { description, ...schema } = convert(schemas, form);
  const isScalar = ["string", "integer", "boolean"].includes(String(schema.type));
  const required = !form.safeParse(undefined).success;
  return {
    name,
    in: place,
    description,
    required,
    ...(isScalar ? { schema } : { content: { "application/json": { schema } } }),
  };
}

/** With `mayWarn`, an object gets the field that `withWarnings` adds. */
function response(
  schemas: Components,
  { about, schema = z.string(), type = "application/json" }: Content,
  mayWarn = false,
): { readonly description: string; readonly content: object } {
  const converted = convert(schemas, schema);
  if (mayWarn) addWarnings(schemas, converted);
  return { description: about, content: { [type]: { schema: converted } } };
}

function addWarnings(schemas: Components, schema: unknown): void {
  const { $ref, properties, anyOf, oneOf } = Object(schema);
  if (properties !== undefined) properties.warnings ??= warnings;
  for (const one of $ref ? [schemas[$ref.split("/").at(-1)]] : (anyOf ?? oneOf ?? [])) addWarnings(schemas, one);
}

/** Moves the schemas that have an id to the components. */
function convert(schemas: Components, schema: z.ZodType): Record<string, unknown> {
  // Inside an array, the schema itself becomes a reference too. Generators take integers without a format for 32 bits.
  const text = JSON.stringify(jsonSchemaOf(z.array(schema)), (_, value) =>
    value?.type === "integer" ? { ...value, format: "int64" } : value,
  );
  const { $defs, items } = JSON.parse(text.replaceAll('"#/$defs/', '"#/components/schemas/'));
  for (const [id, one] of Object.entries($defs ?? {})) schemas[id] ??= one;
  return items;
}
