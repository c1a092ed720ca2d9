import type { Migration } from '../database/migration.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { nearest } from '../errors/nearest.ts';
import type { OptionNames } from '../errors/unknown-options.ts';
import type { DatabaseDeclaration } from '../host/database.ts';

const OPTIONS: OptionNames<DatabaseDeclaration> = {
	dialect: true,
	schema: true,
	extensions: true,
};

const DIALECTS: readonly unknown[] = ['portable', 'postgres', 'sqlite'];

/** PostgreSQL truncates longer names. These need no escapes in quotes of either kind. */
const NAME = /^[A-Za-z_][\w-]{0,62}$/;

/** The schemas of the server and of the platform. */
const RESERVED_SCHEMA = /^pg_|^information_schema$|(?:^|_)flotilla$/;

/**
 * Checks the option `database` of a service.
 *
 * @throws {FlotillaError} `FLOTILLA_SERVICE_INVALID`
 */
export function checkDatabase(
	service: string,
	declaration: DatabaseDeclaration,
	migrations: readonly Migration[] | undefined,
): void {
	const problem =
		migrations === undefined
			? 'needs a database. Add `migrations: []` to the options'
			: (problemOfShape(declaration) ?? problemOfDialect(declaration));
	if (problem === undefined) return;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', `\`database\` of '${service}' ${problem}.`);
}

function problemOfShape(declaration: DatabaseDeclaration): string | undefined {
	if (typeof declaration !== 'object' || declaration === null || Array.isArray(declaration)) {
		return "must be an object, such as { dialect: 'postgres' }";
	}
	const unknown = Object.keys(declaration).find((name) => !Object.hasOwn(OPTIONS, name));
	if (unknown === undefined) return undefined;
	return `has no option '${unknown}'. The nearest is '${nearest(unknown, Object.keys(OPTIONS))}'`;
}

function problemOfDialect({
	dialect = 'portable',
	schema,
	extensions,
}: DatabaseDeclaration): string | undefined {
	if (!DIALECTS.includes(dialect)) {
		return `has the dialect '${dialect}', but must have 'portable', 'postgres' or 'sqlite'`;
	}
	if (dialect !== 'postgres' && (schema ?? extensions) !== undefined) {
		return `has '${schema === undefined ? 'extensions' : 'schema'}', which needs \`dialect: 'postgres'\``;
	}
	if (schema !== undefined && !isName(schema)) {
		return `has the schema '${schema}'. Use up to 63 letters, digits, _ and -, beginning with a letter or _`;
	}
	if (schema !== undefined && RESERVED_SCHEMA.test(schema)) {
		return `has the schema '${schema}', which is reserved for the server or the platform. Choose another`;
	}
	if (extensions !== undefined && !(Array.isArray(extensions) && extensions.every(isName))) {
		return "must have a list of names as 'extensions', such as ['pg_trgm']";
	}
	return undefined;
}

function isName(value: unknown): boolean {
	return typeof value === 'string' && NAME.test(value);
}
