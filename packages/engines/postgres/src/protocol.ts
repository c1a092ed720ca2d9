/**
 * The conversions of this engine without its connections, for the simulated servers of `@flotilla/pglite`. Internal.
 *
 * @module
 */

export { encodeParameters, toParameter } from './encoding.ts';
export { isStale, postgresError } from './postgres-errors.ts';
export { resultOf, type StatementResponse } from './result.ts';
export { PLATFORM_SCHEMA, platformSchemaOf, searchPathFor } from './schemas.ts';
export { applying, migrationSettingsOf, settingsOf, UNLIMITED } from './settings.ts';
export { type PostgresStatement, StatementTexts, unprepared } from './statement-texts.ts';
