/** Data folders of earlier versions, as tests use them: copies in a temporary place, with free addresses. */
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";

/**
 * Copies a folder into a new one under `name`, and returns its path. Files that end in `.br` are decompressed, keys get the mode that
 * git does not keep, and members' addresses in configurations become sockets in the folder. HTTP gets free ports.
 */
export function unpack(folder: URL, name: string): string {
  const outside = mkdtempSync(join(tmpdir(), "juno-up-"));
  const target = join(outside, name);
  for (const file of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
    const from = new URL(file, folder);
    if (!statSync(from).isFile()) continue;
    const to = join(target, file.replace(/\.br$/, ""));
    mkdirSync(dirname(to), { recursive: true });
    writeFileSync(to, contentOf(file, readFileSync(from), outside));
    if (/key\.pem$|deals[/.]/.test(file)) chmodSync(to, 0o600);
  }
  return target;
}

function contentOf(file: string, bytes: Buffer, outside: string): Buffer | string {
  if (file.endsWith(".br")) return brotliDecompressSync(bytes);
  if (!file.endsWith("config.toml")) return bytes;
  return bytes
    .toString()
    .replaceAll(/ipc:\/\/[^"\n]*\/(node\d)\/(\w+)\.sock/g, `ipc://${outside}/$1-$2`)
    .replaceAll(/^(http|listen) = "http:.*"/gm, '$1 = "http://127.0.0.1:0"')
    .replaceAll(/(?<!tls\+)tcp:\/\/127\.0\.0\.1:(\d+)/g, `ipc://${outside}/$1`);
}
