/**
 * Runs an app in production.
 *
 * @module
 */

export type { Config, ProcessConfig, VerifierOfFleet } from './config/config.ts';
