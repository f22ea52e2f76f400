/** nginx in front of a gateway, on a free port of loopback. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../cluster/ops/init/free-ports.ts";
import { findProgram } from "../find-program.ts";

const program = findProgram("nginx");

export const hasNginx: boolean = program !== undefined;

/** `locations` is the content of its one server. It may not listen yet when this resolves. */
export async function startNginx(
  folder: string,
  locations: string,
): Promise<{ readonly url: string; readonly stop: () => Promise<unknown> }> {
  const [port] = await freePorts(1, "127.0.0.1");
  const file = join(folder, "nginx.conf");
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map(
    (name) => `${name}_temp_path nginx-${name};`,
  );
  writeFileSync(
    file,
    `daemon off; master_process off; pid nginx.pid; error_log nginx.log; events {}
    http { access_log access.log; ${temporary.join(" ")} server { listen 127.0.0.1:${port}; ${locations} } }`,
  );
  const child = spawn(program ?? "nginx", ["-p", folder, "-c", file, "-e", "stderr"], { stdio: "ignore" });
  const ended = once(child, "exit");
  return {
    url: `http://127.0.0.1:${port}`,
    stop: () => {
      child.kill("SIGKILL");
      return ended;
    },
  };
}
