/**
 * PGlite for the database machines of `@flotilla/simulator`, which imports this if a service declares PostgreSQL. Internal.
 *
 * @module
 */

export type { DeterministicPostgres, Outcome } from './simulation/deterministic-postgres.ts';
export { borrowPostgres } from './simulation/pool.ts';
