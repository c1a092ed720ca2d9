/**
 * Better Auth as a feature of a service.
 *
 * @module
 */

export type { AuthHandlers } from './commands.ts';
export {
	type AuthEnvironment,
	type AuthHooks,
	type AuthMembers,
	type AuthModels,
	betterAuth,
	type ServiceAuth,
} from './feature.ts';
export type { AuthOptions } from './options.ts';
