/** Requests as programs of the original Juno send them. */
import test from "ava";
import { gatewayTo, jsonIn, patientEnv } from "./running-gateway.ts";

test.serial("the original Juno's requests have its answers, with real log indexes", async (t) => {
  const { post } = await gatewayTo(t, ["honest", "honest", "honest", "honest"], {}, patientEnv);
  const digest = { hash: "myhash", key: "string" };
  const ask = async (path: string, payload: object) =>
    jsonIn(await post(`/api/juno/v1/${path}`, JSON.stringify({ payload, digest })));
  const created = await ask("accounts/create", { account: "TSLA" });
  t.like(created, { status: "Success", message: "" });
  t.regex(String(created.cmdid), /^12-\d+$/);
  const adjusted = await ask("accounts/adjust", { account: "TSLA", amount: 100.25 });
  const cmds = [{ account: "WATER" }, { code: "transfer(TSLA->WATER, 1%4)", data: "" }].map((one) =>
    JSON.stringify(one),
  );
  const batch = await ask("cmd/batch", { cmds });
  const sent = await ask("transact", { code: "ObserveAccount TSLA", data: "" });
  t.is((await post("/hopper", "ObserveAccount WATER\n")).text, "Just (1 % 4)");

  const cmdids = [created, adjusted, batch, sent].map(({ cmdid }) => cmdid);
  const { results } = (await ask("poll", { cmdids: [...cmdids, "", "12-1"] })) as { results: object[] };
  t.is(results.length, 5);
  t.like(results[0], { status: "ACCEPTED", cmdid: created.cmdid, logidx: 1, payload: 'Created Account: "TSLA"' });
  t.like(results[2], { status: "ACCEPTED", logidx: 4 });
  t.like(results[3], { logidx: 5, payload: "Just (100 % 1)" });
  t.like(results[4], { status: "ERROR", cmdid: "12-1", logidx: -1 });

  t.like(await ask("accounts/create", { name: "TSLA" }), { status: "Failure", cmdid: "" });
  t.like(await ask("accounts/adjust", { account: "TSLA", amount: true }), { status: "Failure" });
  t.regex((await post("/hopper", "Observe")).text, /unknown command/);
});

test.serial(
  "amounts are exact, bodies are UTF-8 whatever they declare, and a mistaken request sends nothing",
  async (t) => {
    const { ask, post } = await gatewayTo(t, ["honest"], {}, patientEnv);
    const send = async (path: string, payload: string, headers = {}, encoding: BufferEncoding = "utf8") =>
      jsonIn(
        await ask("POST", `/api/juno/v1/${path}`, { body: Buffer.from(`{"payload":${payload}}`, encoding), headers }),
      );
    for (const [path, payload, message] of [
      ["accounts/adjust", '{"account":"Ann","ammount":5}', /ammount/],
      ["accounts/adjust", '{"account":"Ann","sum":5}', /amount/],
      ["cmd/batch", JSON.stringify({ cmds: ['{"account":"Ann","sum":5}'] }), /sum/],
      ["poll", '{"cmdids":[{"toString":1}]}', /cmdids\[0\]/],
    ] as const) {
      const answer = await send(path, payload);
      t.is(answer.status, "Failure");
      t.regex(String(answer.message), message);
    }
    const latin = { "Content-Type": "application/json; charset=ISO-8859-1" };
    const western = { "Content-Type": "application/json; charset=windows-1252" };
    const { message } = await send("accounts/create", '{"account":"\x80"}', western, "latin1");
    t.regex(String(message), /the body's line 1 is not UTF-8; send it as UTF-8$/);
    await send("accounts/create", '{"account":"José"}', latin);
    await send("accounts/adjust", '{"account":"José","amount":12345678901234567.89}', latin);
    await send("cmd/batch", JSON.stringify({ cmds: ['{"account":"José","amount":2e-2}'] }), latin);
    t.like(jsonIn(await post("/v1/commands?wait=60", "ObserveAccount José")), {
      index: 4,
      text: "Just (1234567890123456791 % 100)",
    });
  },
);
