/**
 * The rule for the owner of what a verb writes. Operators run verbs as root, next to services that have users of their own. So a new file
 * or folder belongs to the owner of the file that it replaces, or else to the owner of its folder.
 */
import { lchownSync, lstatSync, mkdirSync, type Stats, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

const stickyBit = 0o1000;

/** Applies the rule to a new file or folder. Returns false if this user may not give it away, as only root may. */
export function inheritOwner(path: string, replaced?: string): boolean {
  let isRightUser = false;
  try {
    const owner = ownerFor(path, replaced);
    const own = lstatSync(path);
    isRightUser = owner?.uid === own.uid;
    if (owner === undefined || (owner.uid === own.uid && owner.gid === own.gid)) return true;
    // A new file has one name. The folder's owner may have made this name a hard link to another user's file.
    if (!own.isDirectory() && own.nlink > 1) return false;
    lchownSync(path, owner.uid, owner.gid);
    return true;
  } catch {
    // `chown -R USER` leaves root's group, which that user cannot give to a file.
    return isRightUser;
  }
}

/** Undefined if the writer keeps the file. Root needs no ownership to read it, and on Windows every file seems to be root's. */
function ownerFor(path: string, replaced: string | undefined): Stats | undefined {
  const former = replaced === undefined ? undefined : statSync(replaced, { throwIfNoEntry: false });
  const folder = statSync(dirname(path));
  // In a folder such as /tmp, anyone could have put a file of that name.
  const isShared = (folder.mode & stickyBit) !== 0;
  if (former !== undefined && !isShared && (former.uid !== 0 || former.gid !== 0)) return former;
  return folder.uid === 0 || folder.uid === process.geteuid?.() ? undefined : folder;
}

/** Creates a folder and its missing parents, by the rule. Returns the outermost new one; undefined if the folder existed. */
export function makeFolder(path: string, mode = 0o777): string | undefined {
  const outermost = mkdirSync(resolve(path), { recursive: true, mode });
  if (outermost === undefined) return undefined;
  const made: string[] = [];
  for (let folder = resolve(path); folder.length >= outermost.length; folder = dirname(folder)) made.unshift(folder);
  for (const folder of made) inheritOwner(folder);
  return outermost;
}
