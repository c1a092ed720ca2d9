/**
 * Runs an app in production: `serve(config)`.
 *
 * @module
 */

export type {
	Config,
	LimitsConfig,
	MeshConfig,
	ProcessConfig,
	Settings,
	TlsConfig,
	TransportConfig,
} from './config/config.ts';
export { addFlags, type Flags, flagsOf } from './config/flags.ts';
export { type ConfigSources, readConfig } from './config/read-config.ts';
export type { VerifierOfFleet } from './config/verifier-of-fleet.ts';
export type { Server } from './serve/instance.ts';
export { type ServeOptions, serve } from './serve/serve.ts';
