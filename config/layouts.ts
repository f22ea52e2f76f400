/** The values of the setting `layout`. cluster/threads/layout.ts says which actors share a thread in each. */
export type Layout = "single" | "packed" | "spread";

export const layouts: readonly Layout[] = ["single", "packed", "spread"];
