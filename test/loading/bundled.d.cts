export const bundles: readonly { readonly entry: string; readonly bundle: string }[];
