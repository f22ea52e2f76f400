import test, { type ExecutionContext } from "ava";
import { lineBytesMax } from "../../cli/repl/decoded-input.ts";
import { type Manner, startTestCluster, type TestCluster } from "../client/test-cluster.ts";
import { runJuno, temporaryFolder, writeClientFiles } from "./juno-process.ts";

async function setUp(
  t: ExecutionContext,
  manners: readonly Manner[],
): Promise<{ cluster: TestCluster; config: string }> {
  const cluster = await startTestCluster(manners);
  const folder = temporaryFolder();
  t.teardown(async () => {
    folder.remove();
    await cluster.close();
  });
  return { cluster, config: writeClientFiles(folder.path, cluster) };
}

const fourHonest: readonly Manner[] = ["honest", "honest", "honest", "honest"];

test("Juno's demo, word for word", async (t) => {
  const { config } = await setUp(t, fourHonest);
  const input = [
    "CreateAccount Acct1",
    "CreateAccount Acct2",
    "CreateAccount Acct1",
    "AdjustAccount Acct1 100000%1",
    "",
    "ObserveAccounts",
    "transfer(Acct1->Acct2, 1%1)",
    "ObserveAccount Acct2",
    "ObserveAccount nobody",
  ].join("\n");
  const { code, stdout, stderr } = await runJuno(["repl", "--config", config], { input });
  t.is(code, 1);
  t.is(stderr, "");
  const heading = "Account: Amount\n----------------------\n";
  t.is(
    stdout,
    "hopper>> CreateAccount Acct1\n" +
      'result>> Created Account: "Acct1"\n' +
      "hopper>> CreateAccount Acct2\n" +
      'result>> Created Account: "Acct2"\n' +
      "hopper>> CreateAccount Acct1\n" +
      "result>> Account Already Exists\n" +
      "hopper>> AdjustAccount Acct1 100000%1\n" +
      'result>> Adjusted Account "Acct1" by 100000 % 1\n' +
      "hopper>> ObserveAccounts\n" +
      `result>> \n${heading}Acct1: 100000.0\nAcct2: 0.0\n\n` +
      "hopper>> transfer(Acct1->Acct2, 1%1)\n" +
      "result>> Success\n## Transaction Log ##\n" +
      "Transfer 1.0 from Acct1 to Acct2 with signature: cryptSig\n\n" +
      `## Previous Ledger ## \n${heading}Acct1: 100000.0\nAcct2: 0.0\n\n` +
      `## New Ledger ##\n${heading}Acct1: 99999.0\nAcct2: 1.0\n\n` +
      "hopper>> ObserveAccount Acct2\n" +
      "result>> Just (1 % 1)\n" +
      "hopper>> ObserveAccount nobody\n" +
      "result>> Nothing\n",
  );
});

test("a pipe with a byte-order mark loses no command, and ends with 0 where all took effect", async (t) => {
  const { config } = await setUp(t, fourHonest);
  const input = "\ufeffCreateAccount Acct1\r\nCreateAccount Zoë";
  const { code, stdout } = await runJuno(["repl", "--config", config], { input });
  t.is(code, 0, stdout);
  t.regex(stdout, /^hopper>> CreateAccount Acct1\nresult>> Created.*\nhopper>> CreateAccount Zoë\nresult>> Created/);
});

test("both prompts run a pipe up to a line that is too long or not UTF-8, and refuse that in one sentence", async (t) => {
  const { config } = await setUp(t, fourHonest);
  for (const [words, command] of [
    [["repl", "--config", config], "ObserveAccounts"],
    [["hopper", "repl"], "1 + 2"],
  ] as const) {
    const longest = " ".repeat(lineBytesMax);
    for (const [last, flaw] of [
      [`${command}${longest}`.slice(0, lineBytesMax + 1), /^line 3 of the input is longer than 1 MiB; .*\n$/],
      [`${command} \xe9\n${command}\n`, /^line 3 of the input is not UTF-8; save the file as UTF-8\n$/],
    ] as const) {
      const input = Buffer.from(`${longest}\n${command}\n${last}`, "latin1");
      const { code, stdout, stderr } = await runJuno([...words], { input });
      t.regex(stderr, flaw);
      t.deepEqual([code, stdout.match(/^hopper>/gm)?.length], [2, 1]);
    }
  }
});

test("typos are answered here, with place and advice, and sent nowhere", async (t) => {
  const { cluster, config } = await setUp(t, fourHonest);
  const { code, stdout } = await runJuno(["repl", "--config", config], {
    input: "CreatAccount Acct1\nCreateAccount a,b\n",
  });
  t.is(code, 1);
  t.is(
    stdout,
    "hopper>> CreatAccount Acct1\n" +
      "         ^\n" +
      'Parse error at character 1: unknown command "CreatAccount"\n' +
      "did you mean CreateAccount?\n" +
      "hopper>> CreateAccount a,b\n" +
      "                        ^\n" +
      'Parse error at character 16: an account name may not contain ","\n' +
      "for example: CreateAccount Acct1\n",
  );
  t.is(
    cluster.validators.reduce((sum, { commands }) => sum + commands, 0),
    0,
  );
});

test("a call or query of Hopper is answered with the verbs that run it", async (t) => {
  const { config } = await setUp(t, fourHonest);
  const hopper = ["scores.report(@client0, 1, 2)", "transfer(usd, ann, bob, 5)", 'get balances["Acct1"]'];
  const input = [...hopper, "transfer(Acct1->Acct2, many)"].join("\n");
  const { stdout } = await runJuno(["repl", "--config", config], { input });
  const answers = stdout.split("hopper>> ").slice(1);
  t.deepEqual(
    answers.map((answer) => /juno contract call .*juno contract query/.test(answer)),
    [true, true, true, false],
  );
});

test("floods print Juno's lines, and say how many were refused", async (t) => {
  const { config } = await setUp(t, fourHonest);
  const input = [
    "CreateAccount Acct1",
    "CreateAccount Acct2",
    "AdjustAccount Acct1 1100%1",
    "batch test:1000",
    "many test:150",
    "batch test:1",
    "ObserveAccount Acct2",
  ].join("\n");
  const { code, stdout } = await runJuno(["repl", "--config", config], { input });
  t.is(code, 1);
  const completed =
    "Completed in \\d+\\.\\d{6}sec \\(\\d+ per sec\\)\nLatency p50 [\\d.]+ ms, p99 [\\d.]+ ms, from send to f\\+1 equal answers\n";
  const title = "Sending N 'transfer\\(Acct1->Acct2, 1%1\\)' transactions";
  t.regex(stdout, new RegExp(`batch test:1000\n${title.replace("N", "1000")} batched\n${completed}hopper>> many`));
  t.regex(
    stdout,
    new RegExp(
      `many test:150\n${title.replace("N", "150")} individually\n${completed}50 of 150 commands were refused, the first with: Exec`,
    ),
  );
  t.regex(
    stdout,
    new RegExp(`batch test:1\n${title.replace("N", "1")} batched\n${completed}1 of 1 commands were refused`),
  );
  t.true(stdout.includes('Acct1 holds too little. To fill it, enter "AdjustAccount Acct1 100000%1".'));
  t.true(stdout.endsWith("result>> Just (1100 % 1)\n"));
});

test("a flood without its accounts names the commands after which it works", async (t) => {
  const { config } = await setUp(t, ["honest"]);
  const first = await runJuno(["repl", "--config", config], { input: "many test:10" });
  t.is(first.code, 1);
  const [, advice = ""] = /PrimFailure.*\n(To create.*)/.exec(first.stdout) ?? [];
  const commands = [...advice.matchAll(/"(.+?)"/g)].map(([, command]) => command);
  const second = await runJuno(["repl", "--config", config], { input: [...commands, "many test:10"].join("\n") });
  t.is(second.code, 0, second.stdout);
});

test("help, status, floods of no sense, and exit before the end of the input", async (t) => {
  const { config } = await setUp(t, ["honest"]);
  const input = "help\nCreateAccount A\nstatus\nbatch test:0\nmany test:lots\nmany\nexit\nCreateAccount Acct1\n";
  const { code, stdout } = await runJuno(["repl", "--config", config], { input });
  t.is(code, 1);
  t.regex(stdout, /help\nCommands of the ledger:\n {2}CreateAccount Acct1\n/);
  t.regex(
    stdout,
    /status\n1 of 1 validators connected\nvalidator 1: connected, gets commands first\ncommands sent again: 0\n/,
  );
  t.regex(stdout, /batch test:0\nN must be a whole number from 1 to 1000000; is "0"\n/);
  t.regex(stdout, /many test:lots\nN must be a whole number from 1 to 1000000; is "lots"\n/);
  t.regex(stdout, /many\nwrite many test:N, for example many test:1000\n/);
  t.false(stdout.includes('Created Account: "Acct1"'));
});

test("a liar does not reach the prompt", async (t) => {
  const { config } = await setUp(t, ["lying", "honest", "honest", "honest"]);
  const { stdout } = await runJuno(["repl", "--config", config], { input: "CreateAccount Acct1\n" });
  t.is(stdout, 'hopper>> CreateAccount Acct1\nresult>> Created Account: "Acct1"\n');
});

test("an interrupt gives up the running command and goes on, the next one ends", async (t) => {
  const { config } = await setUp(t, ["silent", "silent", "silent", "silent"]);
  let interrupts = 0;
  const { code, stdout } = await runJuno(["repl", "--config", config], {
    input: "CreateAccount Acct1\nhelp\n",
    onOutput: (text, kill) => {
      if (interrupts > 0 || !text.includes("CreateAccount")) return;
      interrupts++;
      setTimeout(() => kill("SIGINT"), 300);
    },
  });
  t.is(code, 1);
  t.regex(
    stdout,
    /^hopper>> CreateAccount Acct1\nCancelled: (request \d+ may still take effect|cancelled before anything was sent)\nhopper>> help\n/,
  );
});
