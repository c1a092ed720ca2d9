// PostgreSQL in the process, for services that declare that dialect and have no server.
export { pgliteDatabases } from './pglite-databases.ts';
