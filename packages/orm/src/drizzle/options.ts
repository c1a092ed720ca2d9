import {
	createTableRelationsHelpers,
	DefaultLogger,
	type DrizzleConfig,
	extractTablesRelationalConfig,
	is,
	type Logger,
	NoopLogger,
	type RelationalSchemaConfig,
	Table,
	type TablesRelationalConfig,
} from 'drizzle-orm';

/** The options of Drizzle, without `cache`: a transaction may await only its own statements. */
export type DrizzleOptions<Schema extends Record<string, unknown>> = Omit<
	DrizzleConfig<Schema>,
	'cache'
>;

/** The parts of a client that all transactions share. */
export interface SharedParts {
	readonly relations: RelationalSchemaConfig<TablesRelationalConfig> | undefined;
	readonly logger: Logger;
}

/** The tables that an entry point takes, and the entry point for others. */
export interface TableKind {
	readonly isOwn: (table: Table) => boolean;
	readonly remedy: string;
}

/** @throws {TypeError} The options have a cache, or a table of another dialect. */
export function sharedParts(
	options: DrizzleOptions<Record<string, unknown>>,
	{ isOwn, remedy }: TableKind,
): SharedParts {
	if ('cache' in options) {
		throw new TypeError(
			"Drizzle's cache cannot be used: a transaction may await only its own statements. Remove the option.",
		);
	}
	const { schema, logger = false } = options;
	for (const [name, table] of Object.entries(schema ?? {})) {
		if (is(table, Table) && !isOwn(table)) {
			throw new TypeError(`The table '${name}' is of another dialect. ${remedy}`);
		}
	}
	return { relations: schema && relationsOf(schema), logger: loggerOf(logger) };
}

function relationsOf(fullSchema: Record<string, unknown>): SharedParts['relations'] {
	const { tables, tableNamesMap } = extractTablesRelationalConfig(
		fullSchema,
		createTableRelationsHelpers,
	);
	return { fullSchema, schema: tables, tableNamesMap };
}

function loggerOf(logger: Logger | boolean): Logger {
	if (typeof logger !== 'boolean') return logger;
	return logger ? new DefaultLogger() : new NoopLogger();
}
