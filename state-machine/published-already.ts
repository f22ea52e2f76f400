/** The text for a module that is published again, from nodes and from `juno contract publish`. */

const start = "Published already: ";

/** `current` is the hash of the path's newest version. */
export function publishedAlreadyText(path: string, hash: string, current: string): string {
  const replaced = current === hash ? "" : `; version ${current.slice(0, 16)} has replaced it and stays in force`;
  return `${start}${path}, version ${hash.slice(0, 16)}${replaced}`;
}

export function isPublishedAlready(text: string): boolean {
  return text.startsWith(start);
}
