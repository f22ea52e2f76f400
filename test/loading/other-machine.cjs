/**
 * Loaded into each process and thread by `./scripts/test.sh --other-machine`. To Node.js programs, the machine then has 16 processors, no
 * /proc or /sys, and 127.0.0.1 as its only IPv4 loopback address, like a large Mac.
 *
 * Linux's list of sockets stays, since gateways without a token need it. test/e2e/any-system.test.ts covers the token of other systems.
 */
const fs = require("node:fs");
const net = require("node:net");
const os = require("node:os");

const processors = 16;
const [processor] = os.cpus();
os.availableParallelism = () => processors;
os.cpus = () => Array(processors).fill(processor);

const hidden = (path) =>
  typeof path === "string" && /^\/(proc(?!\/self\/net\/tcp)|sys)(\/|$)/.test(path) ? `/missing${path}` : path;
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

/** The error for the arguments of `listen` or `connect`; undefined unless they name another loopback address. */
function errorFor(args) {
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
