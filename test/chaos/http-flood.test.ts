/** A flood of HTTP requests, until all have been served. speed/floods.test.ts has its bounds on memory. */
import { testWithoutToken } from "../gateway/running-gateway.ts";
import { floodHttp, votesWaitingMax } from "./http-flood.ts";

testWithoutToken("readers and writers over HTTP, and learners, are served and delay no votes", async (t) => {
  const { answers, learned, votesMax } = await floodHttp(200, 3_000);
  t.true(answers["200"] > 0, JSON.stringify(answers));
  t.true(learned > 0);
  t.true(votesMax <= votesWaitingMax, `${votesMax} votes waited at a node`);
});
