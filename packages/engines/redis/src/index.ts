/**
 * Redis for Flotilla.
 *
 * @module
 */

export { type RedisOptions, redis } from './redis.ts';
