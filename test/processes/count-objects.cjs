/** Loaded into each thread of a process. The actors' thread reports its live objects whenever the file COUNTS_FILE is missing. */
const { subscribe } = require("node:diagnostics_channel");
const { existsSync, renameSync, writeFileSync } = require("node:fs");
const { Socket } = require("node:net");
const { queryObjects } = require("node:v8");
const { MessagePort, workerData } = require("node:worker_threads");

const file = process.env.COUNTS_FILE;

if (workerData?.name === "actors") {
  const dialed = new Set();
  subscribe("net.client.socket", ({ socket }) => dialed.add(socket.once("close", () => dialed.delete(socket))));
  const timer = setInterval(() => {
    if (existsSync(file)) return;
    // Each query first collects all garbage. Every actor holds its port for notes, so ports count the actors that are still in memory.
    const counts = { ports: queryObjects(MessagePort), sockets: queryObjects(Socket), dialed: dialed.size };
    writeFileSync(`${file}.new`, JSON.stringify(counts));
    renameSync(`${file}.new`, file);
  }, 100);
  timer.unref();
}
