/** Encodes the commands that a program signs itself. No compiler runs. */

import type { ModuleInterface } from "../hopper/json/interface.ts";
import { mayHaveNames, type NamedMember } from "../hopper/json/member-names.ts";
import { encodeContractCommand } from "../state-machine/contract-command.ts";
import { readSignedFile, type SignedFile, signedCommandOf } from "../state-machine/proposal.ts";
import { encodeTypedCall, splitTable } from "../state-machine/typed-call.ts";
import { payloadBytesMax } from "../wire/limits.ts";
import { checkText } from "./check-options.ts";
import type { Call, CommandBody } from "./types.ts";

type Context = {
  readonly interfaceOf: (path: string) => ModuleInterface;
  /** The number of the rules that validators confirm. */
  readonly rules: () => Promise<number>;
  /** The members that validators confirm. Asked only for a call that may name one. */
  readonly members: () => Promise<readonly NamedMember[]>;
  /** The last known ones, which are enough to recognise a public key in place of its hash. */
  readonly knownMembers: () => Promise<readonly NamedMember[]>;
};

/** Rejects with a `TypeError` that names the mistake. */
export async function payloadOf(
  { command = "", call, signed, ...others }: CommandBody,
  context: Context,
): Promise<Uint8Array> {
  const [unknownField] = Object.keys(others);
  if (unknownField !== undefined) throw new TypeError(`${unknownField}: a signed command has no other fields`);
  checkText("command", command);
  let payload: Uint8Array = new TextEncoder().encode(command);
  if (call !== undefined) payload = await encodeCall(call, context);
  if (signed !== undefined) payload = await encodeSigned(signed, context);
  if (payload.length > payloadBytesMax) throw new TypeError(`a command has at most ${payloadBytesMax} bytes`);
  return payload;
}

async function encodeCall(call: Call, { interfaceOf, members, knownMembers }: Context): Promise<Uint8Array> {
  const { module, args, expect: given = [] } = call;
  const expect = given.filter((one) => typeof one !== "string");
  if (args === undefined || expect.length < given.length) {
    throw new TypeError(
      "Hopper's notation cannot be signed here: give the call `args`, and write each `expect` as an object",
    );
  }
  const paths = [module, ...expect.map(({ table }) => splitTable(module, table).path)];
  const interfaces = new Map(paths.map((path) => [path, interfaceOf(path)]));
  const encoded = encodeTypedCall(
    { ...call, args, expect },
    (path) => interfaces.get(path),
    await (mayHaveNames([args, expect]) ? members() : knownMembers()),
  );
  if (!encoded.ok) throw new TypeError(encoded.reason);
  return encodeContractCommand(encoded.value);
}

async function encodeSigned(file: SignedFile, { rules }: Context): Promise<Uint8Array> {
  const proposal = readSignedFile(file);
  if (!proposal.ok) throw new TypeError(`signed.${proposal.reason}`);
  const whole = signedCommandOf(proposal.value);
  if (whole === undefined) throw new TypeError("signed.signatures: a key has not signed yet");
  if (whole.inner.kind !== "call" && whole.inner.kind !== "policy")
    throw new TypeError("signed.command: only calls and policies are relayed");
  if ((await rules()) < 3)
    throw new TypeError(
      "signed commands are relayed only under rules 3 or later: before that, they would also get your authority",
    );
  return encodeContractCommand(whole);
}
