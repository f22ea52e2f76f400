/** The order in which `bench cores` takes processors, on imitated machines. */
import test from "ava";
import { fastestFirst } from "../../bench/testbed/cpu-mask.ts";

type Machine = {
  readonly capacities?: readonly number[];
  readonly siblings?: readonly string[];
  readonly intel?: string;
};

function orderOn({ capacities = [], siblings = [], intel }: Machine, usable = [0, 1, 2, 3, 4, 5]): number[] {
  const files = new Map<string, number | string | undefined>([["/sys/devices/cpu_core/cpus", intel]]);
  for (const processor of usable) {
    files.set(`/sys/devices/system/cpu/cpu${processor}/cpu_capacity`, capacities[processor]);
    files.set(`/sys/devices/system/cpu/cpu${processor}/topology/thread_siblings_list`, siblings[processor]);
  }
  return fastestFirst(usable, (path) => (files.get(path) === undefined ? "" : `${files.get(path)}\n`));
}

test("cores of a higher capacity come first, whatever their numbers", (t) => {
  t.deepEqual(orderOn({ capacities: [446, 446, 871, 871, 1024, 1024] }), [4, 5, 2, 3, 0, 1]);
});

test("Intel's performance cores come first, then its efficiency cores, and then second hardware threads", (t) => {
  const hybrid = { intel: "2-5", siblings: ["0", "1", "2-3", "2-3", "4-5", "4-5"] };
  t.deepEqual(orderOn(hybrid), [2, 4, 0, 1, 3, 5]);
  t.deepEqual(orderOn({ ...hybrid, capacities: Array(6).fill(1024) }), [2, 4, 0, 1, 3, 5]);
  t.deepEqual(orderOn(hybrid, [0, 3]), [3, 0], "a hardware thread whose sibling is not usable counts as a core");
});

test("equal cores keep their order, also if Linux says nothing about them", (t) => {
  t.deepEqual(orderOn({ siblings: ["0-1", "0-1", "2-3", "2-3", "4-5", "4-5"] }), [0, 2, 4, 1, 3, 5]);
  t.deepEqual(orderOn({}), [0, 1, 2, 3, 4, 5]);
});
