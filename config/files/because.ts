/** Describes the system's errors in a few words. */

const words: Readonly<Record<string, string>> = {
  ENOENT: "there is no such file or folder",
  EACCES: "this user may not use it",
  EPERM: "this user may not use it",
  EEXIST: "it exists already",
  EISDIR: "it is a folder",
  ENOTDIR: "a part of its path is not a folder",
  ENOSPC: "the disk is full",
  EROFS: "the disk is read-only",
  EMFILE: "too many files are open (raise ulimit -n)",
};

/** Why a file cannot be read; `hint` is added if the cause is the path or its rights, and not the content. */
export function unreadable(error: unknown, file: string, hint: string): string {
  const reason = because(error, file);
  if (error instanceof Error && "code" in error) return `${reason}; ${hint}`;
  return reason.startsWith(file) ? reason : `${file}: ${reason}`;
}

/**
 * `PATH: words` for an error of the file system, otherwise the error's own message. `file` is used if the error names no path, as when
 * the opened file is a folder.
 */
export function because(error: unknown, file?: string): string {
  if (!(error instanceof Error)) return String(error);
  const { code, path = file, message }: NodeJS.ErrnoException = error;
  const said = words[code ?? ""];
  return said === undefined || path === undefined ? message : `${path}: ${said}`;
}
