import test from "ava";
import { availableProcessors } from "../../config/available-processors.ts";
import { memoryLimit } from "../../config/processors.ts";

const v1 = (root: string) =>
  `35 27 0:31 ${root} /sys/fs/cgroup/cpuset ro - cgroup cgroup rw,cpuset\n` +
  `36 27 0:32 ${root} /sys/fs/cgroup/cpu,cpuacct ro,nosuid master:9 - cgroup cgroup rw,cpu,cpuacct\n`;
const v2 = (root: string, folder = "/sys/fs/cgroup") =>
  `40 27 0:40 ${root} ${folder} rw shared:4 - cgroup2 cgroup2 rw\n`;
const cfs = (group: string, quota: number) => ({
  [`/sys/fs/cgroup/cpu,cpuacct${group}/cpu.cfs_quota_us`]: `${quota}\n`,
  [`/sys/fs/cgroup/cpu,cpuacct${group}/cpu.cfs_period_us`]: "100000\n",
});
const max = (group: string, quota: number | string) => ({ [`/sys/fs/cgroup${group}/cpu.max`]: `${quota} 100000\n` });

function processorsWith(groups: string, mounts: string, files: object) {
  const all: Record<string, string> = { "/proc/self/cgroup": `${groups}\n`, "/proc/self/mountinfo": mounts, ...files };
  return availableProcessors(16, (path) => all[path] ?? "");
}

test("a quota of cgroup v1 limits the processors", (t) => {
  const groups = "5:cpuset:/other\n4:cpu,cpuacct:/docker/a";
  t.is(processorsWith(groups, v1("/docker/a"), cfs("", 100_000)), 1);
  t.is(processorsWith(groups, v1("/"), cfs("/docker/a", 300_000)), 3);
  t.is(processorsWith(groups, v1("/"), { ...cfs("/docker/a", -1), ...cfs("/other", 100_000) }), 16);
  t.is(processorsWith(`${groups}\n0::/`, v1("/docker/a") + v2("/", "/sys/fs/cgroup/unified"), cfs("", 200_000)), 2);
});

test("a quota is rounded down, but lies between one processor and all", (t) => {
  const counts = [50_000, 100_000, 250_000, 6_400_000, "max"].map((quota) =>
    processorsWith("0::/", v2("/"), max("", quota)),
  );
  t.deepEqual(counts, [1, 1, 2, 16, 16]);
});

test("the least quota of the enclosing groups applies", (t) => {
  for (const tightest of ["", "/pods", "/pods/a:b", "/pods/a:b/juno"]) {
    const ofV2 = { ...max("/pods", 800_000), ...max("/pods/a:b/juno", "max"), ...max(tightest, 200_000) };
    t.is(processorsWith("0::/pods/a:b/juno", v2("/"), ofV2), 2, tightest);
    const ofV1 = { ...cfs("/pods", 800_000), ...cfs("/pods/a:b/juno", -1), ...cfs(tightest, 200_000) };
    t.is(processorsWith("4:cpu,cpuacct:/pods/a:b/juno", v1("/"), ofV1), 2, tightest);
  }
});

test("escapes in the paths of mounts are read", (t) => {
  const mounts = v2("/a\\134x2db.slice", "/my\\040groups");
  t.is(processorsWith("0::/a\\x2db.slice/juno", mounts, { "/my groups/juno/cpu.max": "400000 100000\n" }), 4);
});

test("quotas of other groups, and files that are missing or malformed, limit nothing", (t) => {
  t.is(processorsWith("0::/ab", v2("/a"), max("", 100_000)), 16);
  t.is(processorsWith("0::/../b", v2("/"), max("", 100_000)), 16);
  t.is(processorsWith("", "", {}), 16);
  for (const text of ["", "100000", "0 0", "100000 0", "many words"])
    t.is(processorsWith("0::/", v2("/"), { "/sys/fs/cgroup/cpu.max": text }), 16, text);
});

test("the least memory limit of the enclosing groups applies", (t) => {
  const limitWith = (groups: string, mounts: string, files: object) => {
    const all = { "/proc/self/cgroup": `${groups}\n`, "/proc/self/mountinfo": mounts, ...files };
    return memoryLimit((path) => all[path] ?? "");
  };
  const ofV2 = { "/sys/fs/cgroup/a/memory.max": "104857600\n", "/sys/fs/cgroup/a/b/memory.max": "max\n" };
  t.is(limitWith("0::/a/b", v2("/"), ofV2), 100 * 2 ** 20);
  const mount = "37 27 0:33 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n";
  t.is(limitWith("3:memory:/a/b", mount, { "/sys/fs/cgroup/memory/a/memory.limit_in_bytes": "4096\n" }), 4096);
  t.is(limitWith("0::/c", v2("/"), ofV2), process.constrainedMemory() || Infinity);
});
