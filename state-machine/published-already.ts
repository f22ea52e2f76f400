/** The text for a module that is published again, from nodes and from `juno contract publish`. */

const start = "Published already: ";

/** `current` is the hash of the path's newest version. */
export function publishedAlreadyText(path: string, hash: string, current: string): string {
  const replaced = current === hash ? "" : `; version ${current.slice(0, 16)} has replaced it and stays in force`;
  return `${start}${path}, version ${hash.slice(0, 16)}${replaced}`;
}

/** For the text of a version that a later one has replaced. Publishing it would change nothing. */
export function replacedText(path: string, hash: string, current: string): string {
  return (
    `version ${hash.slice(0, 16)} of ${path} was replaced by ${current.slice(0, 16)}, which stays in force. ` +
    "To go back, publish the old code as a new version: add a line such as `fn revision () -> Nat = 2`"
  );
}

export function isPublishedAlready(text: string): boolean {
  return text.startsWith(start);
}
