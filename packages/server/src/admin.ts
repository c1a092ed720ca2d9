// For @flotilla/cli: finds running processes and calls their operator API. Not a stable interface.

export {
	connectTo,
	connectToPorts,
	findOperationsPorts,
	type OperationsPort,
	remoteEndpoint,
	statusOf,
	type TargetArguments,
} from './admin/operations-port.ts';
export { found } from './admin/print-page.ts';
export { followSecret } from './config/follow-secret.ts';
export { type FleetProcess, processesOf, replace } from './up/fleet-process.ts';
