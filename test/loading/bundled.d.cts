/** `file` is the module that takes the place of `entry`. */
export type Bundle = { readonly entry: string; readonly file: string };
export const folder: string;
export const bundles: readonly Bundle[];
