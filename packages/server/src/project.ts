// For @flotilla/cli: loads and starts the app of a project. Not a stable interface.

export { readSettings } from './config/read-config.ts';
export { contractsIn, hasBrand } from './project/app-module.ts';
export { lockPath, parseLock, readLock } from './project/lock-file.ts';
export { type OpenProject, openProject } from './project/open-project.ts';
export {
	checkSqlite,
	groupOf,
	groupsOf,
	INSTANCES_MAX,
	type ProcessGroup,
	type Refuse,
	type Storage,
	serveOf,
	WAYS_OUT,
} from './project/process-groups.ts';
export { runProject } from './project/run-project.ts';
export { appDirOf } from './serve/data-directory.ts';
export { partOf } from './serve/part.ts';
export { adviseOn } from './serve/port-in-use.ts';
export { databasesOf, type RunningApp, startApp } from './serve/serve.ts';
export { fleetCollector, telemetryFolder, warn } from './serve/telemetry.ts';
export { CAN_SHARE_PORTS, startInstances } from './serve/workers.ts';
