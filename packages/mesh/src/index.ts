// The mesh: identity, encryption and rules between services.

export { meshLimits } from './limits.ts';
export { type Decision, decide, mayConnect } from './policy/decide.ts';
export { type MeshPolicy, type MeshRule, mesh } from './policy/policy.ts';
