import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Digest } from "../../wire/types.ts";
import { removeBooksFile } from "../replica/books/books-file.ts";
import { openResultsCopies } from "../replica/history/results-copy.ts";
import { adoptVolume, booksName, eraFolder } from "../replica/history/volume-files.ts";

/** Up to Juno 0.5, a gateway that started far behind kept its newest entries in `interim`. The nodes may have pruned them since. */
export function adoptInterim(data: string, cluster: Digest): void {
  const folder = join(data, "interim");
  if (!existsSync(folder)) return;
  const opened = new DisposableStack();
  const hasEntries = openResultsCopies(folder, cluster, opened).some(({ base, last }) => last > base);
  opened.dispose();
  removeBooksFile(join(folder, booksName));
  if (hasEntries) adoptVolume(eraFolder(data, cluster), folder);
  else rmSync(folder, { recursive: true, force: true });
}
