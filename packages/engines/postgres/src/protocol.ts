// The conversions of this engine without its connections, for packages that reach PostgreSQL in another way.
export { encodeParameters, toParameter } from './encoding.ts';
export { isStale, postgresError } from './postgres-errors.ts';
export { resultOf, type StatementResponse } from './result.ts';
export { applying, settingsOf } from './settings.ts';
export { type PostgresStatement, StatementTexts, unprepared } from './statement-texts.ts';
