/**
 * Defines your own features: tables, background tasks, operator commands, middleware, and members for services.
 * Also declares resources: the clients of external systems.
 *
 * @module
 */

export { type TaskLeaseParts, taskLease } from './database/leases/lease.ts';
export {
	BackgroundTask,
	type BackgroundTaskOptions,
	type TaskLease,
} from './host/background-task.ts';
export { backoffMs } from './host/backoff.ts';
export {
	type FeatureDefinition,
	type FeatureFactory,
	type FeatureInstance,
	type FeatureParts,
	type FeatureTransaction,
	feature,
	type ServedCall,
} from './service/feature.ts';
export { type ResourceDefinition, resource } from './service/resource.ts';
export type { Resource, ResourceMethods } from './service/uses.ts';
export { checkingPeer } from './transport/handlers.ts';
