/** The pages of released versions import this path. */
export * from "../config/identity.ts";
