/** Keeps a file's bytes as a checkpoint, in a process whose disk a test can make fail: `node checkpoint-writer.ts SOURCE CHECKPOINT`. */
import { readFileSync } from "node:fs";
import { createCheckpointWriter } from "../../../ledger/snapshots/checkpoint-file.ts";

const [source = "", path = ""] = process.argv.slice(2);
const pieceBytes = 70_000;
const state = readFileSync(source);
const writer = createCheckpointWriter(path, 1, 1);
for (let at = 0; at < state.length; at += pieceBytes) writer.write(state.subarray(at, at + pieceBytes));
await writer.end(new Uint8Array());
await writer.keep();
