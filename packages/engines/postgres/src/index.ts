// PostgreSQL as the database of services.
export {
	PostgresDatabases,
	type PostgresLayout,
	type PostgresOptions,
	type PostgresUrl,
	postgres,
} from './postgres-databases.ts';
