/** A flood of HTTP requests for a few seconds; `npm run chaos -- --readers 30` has 2,000 connections, and watches the term too. */
import test from "ava";
import { flawsOfHttpFlood, floodHttp } from "./http-flood.ts";

test("readers and writers over HTTP, and learners, delay no votes and fill no memory", async (t) => {
  const report = await floodHttp(200, 3_000);
  t.log(JSON.stringify(report));
  t.deepEqual(flawsOfHttpFlood(report), []);
});
