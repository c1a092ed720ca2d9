import type { Migration } from '../database/migrations/migration.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { nearest } from '../errors/nearest.ts';
import type { OptionNames } from '../errors/unknown-options.ts';
import type { DatabaseDeclaration } from '../host/database.ts';

const OPTIONS: OptionNames<Omit<DatabaseDeclaration, 'sharedBy'>> = {
	dialect: true,
	schema: true,
	searchPath: true,
	extensions: true,
	baseline: true,
	managedElsewhere: true,
	groupCommit: true,
	sharedNow: true,
};

const SWITCHES = ['managedElsewhere', 'groupCommit', 'sharedNow'] as const;

const FOR_POSTGRES = ['schema', 'searchPath', 'extensions', 'managedElsewhere'] as const;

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
			: (problemOfShape(declaration) ??
				problemOfDialect(declaration) ??
				problemOfMigrations(declaration, migrations));
	if (problem === undefined) return;
	throw new FlotillaError('FLOTILLA_SERVICE_INVALID', `\`database\` of '${service}' ${problem}.`);
}

function problemOfShape(declaration: DatabaseDeclaration): string | undefined {
	if (typeof declaration !== 'object' || declaration === null || Array.isArray(declaration)) {
		return "must be an object, such as { dialect: 'postgres' }";
	}
	const unknown = Object.keys(declaration).find((name) => !Object.hasOwn(OPTIONS, name));
	if (unknown !== undefined)
		return `has no option '${unknown}'. The nearest is '${nearest(unknown, Object.keys(OPTIONS))}'`;
	const wrong = SWITCHES.find(
		(name) => !['undefined', 'boolean'].includes(typeof declaration[name]),
	);
	return wrong && `must have true or false as '${wrong}'`;
}

function problemOfDialect(declaration: DatabaseDeclaration): string | undefined {
	const { dialect = 'portable', schema, searchPath, extensions } = declaration;
	if (!DIALECTS.includes(dialect)) {
		return `has the dialect '${dialect}', but must have 'portable', 'postgres' or 'sqlite'`;
	}
	const special = FOR_POSTGRES.find((name) => declaration[name] !== undefined);
	if (dialect !== 'postgres' && special !== undefined) {
		return `has '${special}', which needs \`dialect: 'postgres'\``;
	}
	if (schema !== undefined && !isName(schema)) {
		return `has the schema '${schema}'. Use up to 63 letters, digits, _ and -, beginning with a letter or _`;
	}
	if (schema !== undefined && RESERVED_SCHEMA.test(schema)) {
		return `has the schema '${schema}', which is reserved for the server or the platform. Choose another`;
	}
	if (!areNames(searchPath))
		return "must have a list of names as 'searchPath', such as ['extensions']";
	if (!areNames(extensions)) {
		return "must have a list of names as 'extensions', such as ['pg_trgm']";
	}
	return undefined;
}

function problemOfMigrations(
	{ baseline, managedElsewhere = false }: DatabaseDeclaration,
	migrations: readonly Migration[],
): string | undefined {
	if (baseline === undefined) return undefined;
	if (managedElsewhere)
		return "has 'baseline', which has no effect with 'managedElsewhere'. Remove one";
	if (migrations.some(({ name }) => name === baseline)) return undefined;
	const last = migrations.length === 0 ? '' : `. The last is '${migrations.at(-1)?.name}'`;
	return `has the baseline '${baseline}', but no migration has that name${last}`;
}

function areNames(list: unknown = []): boolean {
	return Array.isArray(list) && list.every(isName);
}

function isName(value: unknown): boolean {
	return typeof value === 'string' && NAME.test(value);
}
