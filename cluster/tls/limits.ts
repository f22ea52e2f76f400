/** Lifetimes of certificates. */
import assert from "node:assert/strict";

export const dayMs = 86_400_000;
export const authorityDays = 7300;
export const certificateDays = 730;
/** Warnings begin this long before a certificate expires; the alert in ops/alerts.yml has the same value. */
export const warningDays = 30;

assert(warningDays < certificateDays && certificateDays < authorityDays);
