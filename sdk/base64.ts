/** Base64 by functions that every browser has. */

export function base64Of(bytes: Uint8Array): string {
  let text = "";
  // In pieces: a document of megabytes would take seconds byte by byte, and overflow the stack at once.
  for (let at = 0; at < bytes.length; at += 4096) text += String.fromCharCode(...bytes.subarray(at, at + 4096));
  return btoa(text);
}

/** Throws if the text is not base64. */
export function bytesOfBase64(text: string): Uint8Array {
  const decoded = atob(text);
  return new Uint8Array(decoded.length).map((_, at) => decoded.charCodeAt(at));
}
