// For `flotilla contract check`, and for `flotilla contract export --server`.

export { type CheckResult, checkServer } from './sidecar/check-server.ts';
export { serverDocument } from './sidecar/server-document.ts';
export { TrialOutbox } from './sidecar/trial-outbox.ts';
