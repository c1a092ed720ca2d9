// For `flotilla contract check`.

export { type CheckResult, checkServer } from './sidecar/check-server.ts';
