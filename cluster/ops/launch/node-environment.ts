/**
 * Environment variables for a node's process. glibc allocates an arena of memory for each thread and returns little of it: limiting it
 * to two arenas saves some 50 MB of a flooded node, at no measurable cost. Other systems ignore the variable.
 */
export const nodeEnvironment: Readonly<Record<string, string>> = { MALLOC_ARENA_MAX: "2" };
