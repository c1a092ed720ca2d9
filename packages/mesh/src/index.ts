// The mesh: identity, encryption and rules between services.

export { type ControlPlane, type ControlPlaneOptions, serveMesh } from './control/control-plane.ts';
export type { KubernetesOptions } from './control/kubernetes.ts';
export type { CallCount, MeshStatus } from './control/messages.ts';
export { type ExportOptions, exportMesh, type MeshExport } from './export/export-mesh.ts';
export { type AgentOptions, type MeshAgent, meshAgent } from './external/agent.ts';
export { type MeshProxy, type MeshProxyOptions, meshProxy } from './external/proxy.ts';
export { meshLimits } from './limits.ts';
export { type JoinOptions, storedIdentity } from './member/join.ts';
export { type MeshRunOptions, runInMesh } from './member/run-in-mesh.ts';
export { joinAsSponsor, type MeshSponsor, sponsorAt } from './member/sponsor.ts';
export { type Decision, decide, mayConnect } from './policy/decide.ts';
export { checkedServices } from './policy/names.ts';
export { type MeshPolicy, type MeshRule, mesh } from './policy/policy.ts';
