// Databases.
export { type DatabaseUnderTest, databaseSuite } from './database-suite.ts';
// Services on a database.
export type { EngineUnderTest } from './engine-under-test.ts';
export { serviceSuite } from './service-suite.ts';

// Lock stores.

export { lockSuite } from './lock-suite.ts';
