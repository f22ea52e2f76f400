/**
 * Stands in for the pods' network, in each thread that loads it. A connection to a pod's name and port goes to a port on loopback, by the
 * table in TEST_POD_PORTS. TLS still verifies the name that was dialed.
 */
import { Socket } from "node:net";

const { connect } = Socket.prototype;

Socket.prototype.connect = function (this: Socket, ...args: unknown[]): Socket {
  // `net.connect` passes its arguments as one array.
  const given = Array.isArray(args[0]) ? args[0] : args;
  const { host, port } = Object(given[0]);
  if (String(host).endsWith(".juno")) {
    const ports = JSON.parse(process.env.TEST_POD_PORTS ?? "{}");
    given[0] = { ...given[0], host: "127.0.0.1", port: ports[`${host}:${port}`] };
  }
  return Reflect.apply(connect, this, args);
};
