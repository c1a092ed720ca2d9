// PostgreSQL in the process, for services that declare that dialect and have no server.
export { createPglite, type PgliteOptions } from './create-pglite.ts';
export { pgliteDatabases } from './pglite-databases.ts';
