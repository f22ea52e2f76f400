/**
 * Loaded into each process and thread by `./scripts/test.sh --other-machine`. To Node.js programs, the machine is then a large Mac: the
 * platform darwin, 16 processors, no /proc, /sys or /dev/shm, 127.0.0.1 as its only IPv4 loopback address, and socket paths of at most
 * 103 bytes. scripts/run-tests.ts adds a Mac's temporary folder. Other programs, such as `sh` and `curl`, stay as they are.
 */
const fs = require("node:fs");
const net = require("node:net");
const os = require("node:os");
const { getCallSites } = require("node:util");

/** Installed packages choose their native binaries by the platform, so they get the real one. */
const realPlatform = process.platform;
Object.defineProperty(process, "platform", {
  configurable: true,
  get() {
    const [, ...callers] = getCallSites(3, { sourceMap: false });
    const file = callers.find(({ scriptName }) => scriptName !== "node:os")?.scriptName ?? "";
    const [, name = "juno-bft"] = /.*\/node_modules\/([^/]+)/.exec(file) ?? [];
    // The tests' bundles of Juno are in .cache.
    return name === "juno-bft" || name === ".cache" ? "darwin" : realPlatform;
  },
});

const processors = 16;
const [processor] = os.cpus();
os.availableParallelism = () => processors;
os.cpus = () => Array(processors).fill(processor);

const hidden = (path) =>
  typeof path === "string" && /^\/(proc|sys|dev\/shm)(\/|$)/.test(path) ? `/missing${path}` : path;
for (const verb of "access exists lstat open opendir readdir readFile readlink stat writeFile".split(" ")) {
  for (const [owner, name] of [
    [fs, verb],
    [fs, `${verb}Sync`],
    [fs.promises, verb],
  ]) {
    if (owner[name] === undefined) continue;
    owner[name] = new Proxy(owner[name], {
      apply: (real, self, [path, ...rest]) => real.call(self, hidden(path), ...rest),
    });
  }
}

const socketPathBytesMax = 103;

/** The error for the arguments of `listen` or `connect`; undefined unless they name another loopback address or a long path. */
function errorFor(args) {
  const path = args.flat().map((arg) => arg?.path ?? arg)[0];
  if (typeof path === "string" && Buffer.byteLength(path) > socketPathBytesMax)
    return Object.assign(new Error(`EINVAL: invalid argument ${path}`), { code: "EINVAL" });
  const hosts = args.flat().map((arg) => arg?.host ?? arg);
  const host = hosts.find((text) => typeof text === "string" && /^127\.(?!0\.0\.1$)/.test(text));
  return host && Object.assign(new Error(`EADDRNOTAVAIL: address not available ${host}`), { code: "EADDRNOTAVAIL" });
}

function refuseOtherAddresses(prototype, name, report) {
  const real = prototype[name];
  prototype[name] = function (...args) {
    const error = errorFor(args);
    if (error === undefined) return real.apply(this, args);
    process.nextTick(report, this, error);
    return this;
  };
}

refuseOtherAddresses(net.Server.prototype, "listen", (server, error) => server.emit("error", error));
refuseOtherAddresses(net.Socket.prototype, "connect", (socket, error) => socket.destroy(error));
require("node:module").syncBuiltinESMExports();
