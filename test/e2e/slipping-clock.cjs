/** Loaded into a node: its wall clock is ahead by the milliseconds in the file that CLOCK_SLIP_FILE names. */
const { readFileSync } = require("node:fs");

const rightNow = Date.now;
Date.now = () => rightNow() + Number(readFileSync(process.env.CLOCK_SLIP_FILE, "utf8"));
