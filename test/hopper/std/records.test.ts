/** Modules that record owners, groups, roles and things. */
import { readFileSync } from "node:fs";
import test from "ava";
import { checkModule } from "../../../hopper/check/module.ts";
import { lowerModule } from "../../../hopper/lower/lower-module.ts";
import { createMachine, execute } from "../../../hopper/run/machine.ts";
import { install } from "../../../hopper/run/run-tests.ts";
import { sha256 } from "../../../pools/sha256.ts";
import { hasFiller, isNameCodePoint } from "../../../state-machine/demo/account-name.ts";
import { isLongForm, searchSeed } from "../../search-size.ts";
import { type Mutation, testStandardModule } from "./module-cases.ts";

/** The short form removes only the checks in every fifth line of a module. */
function testRecords(path: string, mutations: readonly Mutation[], metElsewhere: readonly string[] = []): void {
  testStandardModule(path, mutations, metElsewhere, (at) => isLongForm || (at + searchSeed) % 5 === 0);
}

// std/lease: things that are lent and come back.

const renewed = "      put stock[org, id] = Thing(piece, OnLoan(by, until, Nobody), condition)\n";

testRecords("std/lease", [
  ["a renewed thing is lost", renewed, "", "never-used"],
  [
    "a returned thing is lost",
    "      put stock[org, id] = Thing(piece, after, condition)\n      emit Returned",
    "      emit Returned",
    "never-used",
  ],
  ["a thing is in two rows", renewed, renewed + renewed, "used-twice"],
  ["what is written off stays", "      let Piece(_) = piece\n      emit Lost", "      emit Lost", "never-used"],
  ["a second one is made", renewed, renewed.replace("piece", "Piece(id)"), "never-used"],
  [
    "the row is copied",
    "let Thing { piece, state, .. } = take stock[org, id] else NoThing\n  match state {\n    OnLoan(by",
    "let Thing { piece, state, .. } = get stock[org, id] else NoThing\n  match state {\n    OnLoan(by",
    "get-asset",
  ],
  ["Data holds a thing", "asset Thing = Thing", "data Thing = Thing", "asset-in-data"],
  ["a state is forgotten", "    _ => fail NotReserved\n", "", "missing-case"],
  ["a state has fewer parts", "OnLoan(_, due, _) => due < now", "OnLoan(_, due) => due < now", "wrong-count"],
  ["a time is put for a duration", "Duration = days(7)", "Duration = 2026-01-01T00:00Z", "wrong-type"],
  [
    "a condition is left out",
    "Thing(piece, after, condition)\n  emit Kept",
    "Thing(piece, after)\n  emit Kept",
    "wrong-count",
  ],
]);

// std/object: there is one of each, with one owner.

const kept = "  put owned[maker, id] = Owned { owner = to, object }\n";
const moved = "  deposit(to, object)\n";

testRecords("std/object", [
  ["what is deposited is lost", kept, "", "never-used"],
  ["what is deposited is in two rows", kept, kept + kept, "used-twice"],
  [
    "a copy is deposited as well",
    kept,
    kept.replace("object }", "object = Object(maker, id, object.content) }"),
    "never-used",
  ],
  ["an object is handed on twice", moved, "  deposit(to, object)\n  deposit(from, object)\n", "used-twice"],
  ["an object handed on goes nowhere", moved, "", "never-used"],
  [
    "an object is taken and dropped",
    `  let object = withdraw(maker, id, auth)\n${moved}`,
    "  withdraw(maker, id, auth)\n",
    "unused-value",
  ],
  ["what is burnt stays somewhere", "  let Object(_, _, _) = withdraw", "  let object = withdraw", "never-used"],
  [
    "the owner is kept, the object is not",
    "let Owned { owner, object } = take",
    "let Owned { owner, .. } = take",
    "never-used, unknown-name",
  ],
  ["Data holds an object", "asset Owned = Owned", "data Owned = Owned", "asset-in-data"],
  ["nobody signs for it", "from, to : Principal) signed by from =", "from, to : Principal) =", "no-auth"],
  ["its row is copied", "= take owned[maker, id]", "= get owned[maker, id]", "effect-missing, get-asset"],
  [
    "it is looked at after it has gone",
    `  let maker = object.maker\n  let id = object.id\n${kept}`,
    `  let maker = object.maker\n  let id = object.id\n${kept}  require object.id == id else NoObject\n`,
    "read-after-use",
  ],
]);

// std/multisig: groups of which a given number must agree.

const paid = "deposit(to, withdraw(u, vault(group), n, selfAuth))";
const changedGroup = "put groups[group] = checked(need, members, row.version + 1)";

testRecords("std/multisig", [
  ["what is paid goes nowhere", paid, "{ let c = withdraw(u, vault(group), n, selfAuth) }", "never-used"],
  [
    "what is paid is dropped",
    paid,
    "{ withdraw(u, vault(group), n, selfAuth) }",
    "unused-value, never-used, wrong-type, wrong-type",
  ],
  ["it is paid twice", paid, `{\n let c = ${paid.slice(12, -1)}\n deposit(to, c)\n deposit(to, c) }`, "used-twice"],
  [
    "what is paid in goes nowhere",
    "deposit(vault(group), c)\n  emit PaidIn { group, u, from, n }\n\n-- From",
    "emit PaidIn { group, u, from, n }\n\n-- From",
    "never-used",
  ],
  [
    "what is gathered goes nowhere",
    "withdraw(u, from, n, by)\n  deposit(vault(group), c)",
    "withdraw(u, from, n, by)",
    "never-used",
  ],
  ["what is gathered needs no signers", "withdraw(u, from, n, by)", "withdraw(u, from, n, by.who)", "wrong-type"],
  ["nobody asks whether they signed", "n, by)", "n, quorum(1, []))", "wrong-type"],
  ["a principal is taken for evidence", "vault(group), n, selfAuth", "vault(group), n, self", "wrong-type"],
  ["nobody signs for what is paid in", "n : Nat) signed by from.owner =", "n : Nat) =", "no-auth"],
  ["an act is forgotten", `    Pay(u, to, n) => ${paid}\n`, "", "missing-case"],
  ["an approval is a text", "append(approvals, by), isDone", 'append(approvals, "by"), isDone', "wrong-type"],
  [
    "a proposal has no end",
    "Proposal(act, until, row.version, [by], false)",
    "Proposal(act, row.version, [by], false)",
    "wrong-count",
  ],
  [
    "a group is put where a proposal stands",
    changedGroup,
    'put proposals[group, id(0x"01")] = row',
    "effect-missing, wrong-type",
  ],
  ["a fn knows which module it is in", "pub proc vault", "pub fn vault", "not-pure"],
]);

// std/roles: roles that an organisation gives and takes.

testRecords("std/roles", [
  [
    "nobody signs for who pins",
    "text : Text, by : Principal) signed by by =",
    "text : Text, by : Principal) =",
    "no-auth",
  ],
  ["a person is taken for evidence", 'ask(org, "editor", auth)', 'ask(org, "editor", by)', "wrong-type"],
  ["evidence is made", 'ask(org, "editor", auth)', 'ask(org, "editor", Auth(by))', "private"],
  ["evidence is kept", "id : Id) => Text", "id : Id) => Auth", "not-storable, wrong-type, get-asset, wrong-operands"],
  [
    "evidence comes from outside",
    "command mayNow (org : Principal,",
    "command mayNow (by : Auth, org : Principal,",
    "not-wire, wrong-count, wrong-count, wrong-count, wrong-count",
  ],
  [
    "it tells no table",
    "by : Auth) -> () reads grants =\n  require has",
    "by : Auth) -> () =\n  require has",
    "effect-missing",
  ],
  ["asking writes", "-> Bool reads grants =", "-> Bool writes grants =", "effect-missing, effect-unused"],
  [
    "an answer is forgotten",
    "  require has(org, role, by.who) else NoRole\n",
    "  has(org, role, by.who)\n",
    "wrong-type",
  ],
  [
    "an end is how long",
    "emit Given { org, role, who, by, until }",
    "emit Given { org, role, who, by, until = days(3) }",
    "wrong-type",
  ],
]);

// std/account: accounts with an owner and a state.

const changed = "  put accounts[name] = Account { deed, owner, state, version = has + 1 }\n";

testRecords("std/account", [
  ["a changed account is lost", changed, "", "never-used"],
  [
    "an account handed over is lost",
    "  put accounts[name] = Account { deed, owner = to, state, version = version + 1 }\n",
    "",
    "never-used",
  ],
  ["a closed account stays somewhere", "  let Deed(_) = deed\n", "", "never-used"],
  ["an account is in two rows", changed, changed + changed.replace("[name]", '["other"]'), "used-twice"],
  ["a second one is made", changed, changed.replace("deed", "deed = Deed(name)"), "never-used"],
  [
    "what is closed is closed twice",
    "  let Deed(_) = deed\n",
    "  let Deed(_) = deed\n  let Deed(_) = deed\n",
    "used-twice",
  ],
  ["Data holds an account", "asset Account = Account", "data Account = Account", "asset-in-data"],
  [
    "an account is read as a whole",
    "command read (name : Text) = get accounts[name].state else",
    "command read (name : Text) = get accounts[name] else",
    "get-asset, asset-result",
  ],
  [
    "`..` passes over the account itself",
    "let Account { deed, owner, state, .. }",
    "let Account { owner, state, .. }",
    "never-used, unknown-name",
  ],
  ["a name is taken for evidence", "require by.who == owner(name)", "require name == owner(name)", "wrong-operands"],
  ["it tells no table", "by : Auth) -> () reads accounts =", "by : Auth) -> () =", "effect-missing"],
  [
    "an event tells the account",
    "event Closed { name : Text, owner : Principal }",
    "event Closed { deed : Deed, owner : Principal }",
    "bad-event, missing-field, unknown-field",
  ],
]);

test("a name may have the letters that the demonstration ledger's have, and those of its routes", (t) => {
  const source = readFileSync(new URL("../../../hopper/std/account.hop", import.meta.url), "utf8");
  const checked = checkModule(source, "std/account", () => undefined);
  if (!checked.ok) return t.fail(checked.diagnostics[0]?.message);
  const ann = "a".repeat(32);
  const ir = lowerModule(checked.module);
  const machines = (["compiled", "reference"] as const).map((evaluator) => {
    const machine = createMachine({ sha256, evaluator });
    install(machine, ir, []);
    return machine;
  });
  const isOfNewName = (letter: number) => isNameCodePoint(letter) && !hasFiller(String.fromCodePoint(letter));
  const asked = new Set<number>(Array.from({ length: 600 }, (_, i) => i));
  // Where a list of letters begins or ends, and some in between.
  for (let letter = 600; letter <= 0x10ffff; letter++) {
    const isSurrogate = letter >= 0xd800 && letter <= 0xdfff;
    if (!isSurrogate && isOfNewName(letter) !== isOfNewName(letter - 1)) asked.add(letter).add(letter - 1);
    if (!isSurrogate && letter % 9973 === 0) asked.add(letter);
  }
  asked.delete(0xdfff);
  for (const letter of asked) {
    const name = String.fromCodePoint(letter);
    const wanted = isOfNewName(letter) || "(),->".includes(name) ? undefined : "BadName";
    for (const machine of machines) {
      const given = { signers: new Set([ann]), now: 0, gasLimit: 100_000 };
      const { failure } = execute(machine, "std/account", "open", [name, [0, { bytes: ann }], { bytes: "" }], given);
      if (failure?.name !== wanted) return t.fail(`letter ${letter}: ${failure?.name}`);
    }
  }
  t.true(asked.size > 700);
});

// std/books: its rows are Data, so its own tests protect them.

testRecords("std/books", []);
