/** The releases that run in one cluster with this version. */

/** `rules` are the newest that the release knows. */
export type Release = { readonly version: string; readonly commit: string; readonly rules: number };

export const lastRelease: Release = { version: "0.12", commit: "7e60e4af", rules: 6 };

/** The oldest comes first. */
const older: readonly Release[] = [
  { version: "0.4", commit: "c63d8f04", rules: 4 },
  { version: "0.5", commit: "44803890", rules: 5 },
  { version: "0.6", commit: "f0ddd487", rules: 5 },
  { version: "0.7", commit: "413c29b2", rules: 6 },
  { version: "0.8", commit: "13ec86c5", rules: 6 },
  { version: "0.9", commit: "ce58d4c8", rules: 6 },
  { version: "0.10", commit: "b42896e6", rules: 6 },
  { version: "0.11", commit: "1e6131c9", rules: 6 },
];

/** `.ci/run release` runs only the first and the newest of them, so that it does not grow with each version. The soak runs all. */
export const olderReleases: readonly Release[] = process.env.TEST_ALL_RELEASES
  ? older
  : [...older.slice(0, 1), ...older.slice(-1)];
