/** `starter` is the module that takes the place of `entry`, and runs `script`. */
export type Bundle = { readonly entry: string; readonly script: string; readonly starter: string };
export const folder: string;
export const bundles: readonly Bundle[];
export const serverFlags: string;
export function codeFileOf(script: string, hasServerFlags: boolean): string;
