/** `rules` are the newest that the release knows. */
export type Release = { readonly version: string; readonly commit: string; readonly rules: number };

/** The one release that runs in a cluster with this version. */
export const lastRelease: Release = { version: "0.14", commit: "c184cbba", rules: 7 };
