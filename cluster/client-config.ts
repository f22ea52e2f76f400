/** The pages of released versions import this path. */
export * from "../config/client-config.ts";
