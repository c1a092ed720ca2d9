// For @flotilla/cli: loads and starts the app of a project. Not a stable interface.

export { stopTimeoutOf } from './config/limits.ts';
export { furtherShards, shardVariable } from './config/shards.ts';
export { loadPolicy } from './mesh/load-policy.ts';
export { contractsIn, hasBrand } from './project/app-module.ts';
export { checkStart, excuse, observeInputs } from './project/check-start.ts';
export { warnOfConnectionTotal } from './project/connection-total.ts';
export { type FoundContracts, findContracts } from './project/find-contracts.ts';
export { importModule } from './project/import-module.ts';
export { lockPath, parseLock, readLock } from './project/lock-file.ts';
export { type OpenProject, openProject } from './project/open-project.ts';
export {
	checkMembers,
	checkName,
	checkSqlite,
	groupOf,
	groupsOf,
	onShards,
	type ProcessGroup,
	type Reject,
	type Storage,
	separateGroups,
	serveOf,
	WAYS_OUT,
} from './project/process-groups.ts';
export { type LoadedProject, runProject } from './project/run-project.ts';
export { directoriesOf } from './serve/data-directory.ts';
export { databasesOf } from './serve/database.ts';
export { verifierOf } from './serve/gateway-rules.ts';
export { isReplicated, registryOf } from './serve/part.ts';
export { telemetryDirectory } from './serve/telemetry.ts';
export { CAN_SHARE_PORTS } from './serve/workers.ts';
export { writeRunning } from './serve/write-running.ts';
export { runMember } from './up/run-member.ts';
