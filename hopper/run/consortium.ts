/** From rules 3 on, a cluster's admins are `key("consortium")`. Two of its roles say who may publish, and who may use the demo. */
import type { Execution } from "./execution.ts";
import type { Machine } from "./machine.ts";
import { policyOf } from "./policies.ts";
import { keyOfName } from "./primitives/primitives.ts";
import { type Data, principal } from "./value.ts";

export type ClusterRole = "publisher" | "demo";

export function consortium(sha256: Machine["sha256"]): Data {
  return [principal.key, keyOfName("consortium", sha256)];
}

export function clusterRole(sha256: Machine["sha256"], role: ClusterRole | `quota${string}`): Data {
  return [principal.role, consortium(sha256), role];
}

/** Whether the admins have signed, or a publisher that they have named. */
export function hasNamedPublisher(execution: Execution): boolean {
  const { sha256 } = execution.ground;
  return execution.hasSigned(clusterRole(sha256, "publisher")) || execution.hasSigned(consortium(sha256));
}

/** Whether the command's signers have the role. Everybody has it until the admins give it a policy. */
export function hasClusterRole(execution: Execution, name: ClusterRole): boolean {
  const { rules, sha256, policies } = execution.ground;
  if (rules.number < 3) return true;
  const role = clusterRole(sha256, name);
  return policyOf(policies, role) === undefined || execution.hasSigned(role);
}
