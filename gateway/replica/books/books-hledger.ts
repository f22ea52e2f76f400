/** A book's journal in hledger's format. It has no quoting, so a character that would change a line's meaning is written as in a URL. */
import type { Journal } from "../../../sdk/types.ts";
import { type Members, signerNames } from "./books-csv.ts";

/** Two spaces end an account's name, and its first character can make a leg virtual, cleared or a comment. */
const unsafeInAccount = /^[ ([*!;#:]|[ :]$|(?<= ) |(?<=:):|[^\S ]|\p{Cc}|%(?=[\dA-F]{2})/gu;

function escaped(text: string, unsafe: RegExp): string {
  return text.replaceAll(unsafe, (one) => Buffer.from(one).toString("hex").toUpperCase().replaceAll(/../g, "%$&"));
}

/** One page's transactions. Log index, time and signers are tags. */
export function journalHledger({ book, postings }: Journal, members: Members, isFirst: boolean): string {
  const code = /^[A-Za-z]+$/.test(book.code) ? book.code : `"${escaped(book.code, /[";\p{Cc}]/gu)}"`;
  const transactions = postings.map(({ index, time, signers, day, ref, memo, legs }) => {
    const description = memo.replaceAll(/\p{Cc}+/gu, " ").replaceAll(";", ",");
    const tags = [
      `index:${index}`,
      ...(time === undefined ? [] : [`recorded:${time}`]),
      ...signerNames(members, signers).map((name) => `signer:${name}`),
    ];
    const lines = legs.map(({ account, amount }) => `    ${escaped(account, unsafeInAccount)}  ${amount} ${code}\n`);
    return `\n${day} (${escaped(ref, /[)\p{Cc}]/gu)}) ${description}  ; ${tags.join(", ")}\n${lines.join("")}`;
  });
  return (isFirst ? "decimal-mark .\n" : "") + transactions.join("");
}
