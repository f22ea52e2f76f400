import test from "ava";
import { publishedModules } from "../../client/contracts/published-modules.ts";
import { rules3 } from "../../hopper/ir/rules.ts";
import { call, keyedLedger, publish, signedBy } from "./keyed-ledger.ts";

/** With the pattern `Just`, older rules let it drop an asset. */
const box = (head: string, isFixed: boolean) => `module box ${head}
asset Gem = Gem { size : Nat }
table sizes : Nat => Nat
fn isThere (gem : Maybe(Gem)) -> Bool = match gem { ${isFixed ? "Just(Gem(_))" : "Just"} => true, Nothing => false }
fn owner () -> Principal = @bank
pub fn twice (n : Nat) -> Nat = 2 * n
command store (n : Nat) = put sizes[n] = twice(n)
`;
const user = "module user\nuse box (twice)\ncommand through () = twice(2)\ncommand alone () = 4\n";
const store = call(box("", true), "store(3)");
const callUser = (command: string) => ({ ...store, module: "user", command, args: [] });

for (const rules of [1, 2]) {
  test(`a module of rules ${rules} that rules 3 refuse stops until it is upgraded, also after a restore`, (t) => {
    const first = keyedLedger(rules);
    for (const command of [publish(box("upgrade by owner()", false)), publish(user), store, callUser("through")])
      t.like(first.send("bank", command), { ok: true });
    first.machine.changeRules(rules3);
    const hashes = [first, first.restored()].map(({ send, ask, restored }) => {
      t.regex(send("eve", store).text, /^Fault ModuleStopped/);
      t.regex(send("eve", callUser("through")).text, /^Fault ModuleStopped/);
      t.regex(send("eve", callUser("alone")).text, /^4 for/);
      t.regex(ask("box\nget sizes[3]"), /^6 for/);
      const fixed = publish(box("upgrade by owner()", true));
      t.regex(send("eve", signedBy(["ada", "ben"], fixed)).text, /^Fault NotSigned/);
      t.regex(send("bank", fixed).text, /^Published/);
      t.regex(ask("box\nget sizes[3]"), /^6 for/);
      const again = restored();
      t.true(again.send("eve", store).ok);
      return again.machine.stateHash();
    });
    t.deepEqual(hashes[0], hashes[1]);
  });
}

test("the admins repair a stopped module that nobody may upgrade, and no other such module", (t) => {
  const { send, machine } = keyedLedger(2);
  send("bank", publish(box("", false)));
  machine.changeRules(rules3);
  t.regex(send("bank", publish(box("", true))).text, /^Fault NotSigned/);
  t.regex(send("bank", signedBy(["ada", "cy"], publish(box("", true)))).text, /^Published/);
  t.regex(send("bank", signedBy(["ada", "cy"], publish(box("upgrade by @ada", true)))).text, /^Fault Frozen/);
});

test("a query of a stopped module has the budget of the rules in force, and names its own errors", (t) => {
  const { send, ask, machine } = keyedLedger(2);
  send("bank", publish(box("", false)));
  const deep = `${"let a = [1]\n".concat("let a = [a]\n".repeat(450))}size(a)`;
  t.regex(ask(`box\n${deep}`), /^1 for/);
  machine.changeRules(rules3);
  t.regex(ask(`box\n${deep}`), /^Error: a query of a stopped module is one short expression/);
  t.regex(ask("box\n1 + nobody"), /^Error: the query does not check at 1:5: there is no `nobody`/);
  t.regex(ask("box\ntwice(get sizes[3] or 2)"), /^4 for/);
});

test("modules are listed in pages: all of them, or one with its imports", async (t) => {
  const { send, machine } = keyedLedger(3);
  const long = ["a", "b", "c"].map((path) => `module ${path}\n-- ${"é".repeat(9000)}${"x".repeat(40_000)}\n`);
  for (const source of [box("", true), ...long, user]) send("bank", publish(source));
  let pages = 0;
  const query = async (question: string | Uint8Array) => ({
    index: ++pages,
    nodes: [],
    outcome: machine.query(Buffer.from(question)),
  });
  const paths = async (options: object) =>
    (await publishedModules({ query }, options))?.modules.map(({ path }) => path);
  t.deepEqual(await paths({}), ["demo/juno", "box", "a", "b", "c", "user"]);
  t.is(pages, 2);
  t.deepEqual(await paths({ path: "user" }), ["box", "user"]);
  t.deepEqual(await paths({ path: "none" }), []);
});

test("the admins repair a module that nobody may upgrade and that imports a stopped one", (t) => {
  const { send, machine } = keyedLedger(2);
  for (const source of [box("upgrade by owner()", false), user]) send("bank", publish(source));
  machine.changeRules(rules3);
  send("bank", publish(box("upgrade by owner()", true)));
  t.regex(send("bank", publish(user)).text, /^Fault NotSigned/);
  t.regex(send("bank", signedBy(["ada", "cy"], publish(user))).text, /^Published/);
  t.regex(send("eve", callUser("through")).text, /^4 for/);
});
