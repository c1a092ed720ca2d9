import type { SqlValue } from '../../../host/database.ts';
import {
	type Description,
	noReferences,
	type References,
	type TableUse,
} from '../../../sql/description.ts';
import { isSqlArray } from '../../statements/postgres-parameters.ts';
import type { CatalogueObject, ObjectName } from './catalogue-queries.ts';
import { isKnownByName, isPlatformFunction, mayMeanNow, SHAREABLE } from './hazards.ts';
import { isPlatformTable, type KnownObjects, type Obstacle, type Reach, reachOf } from './reach.ts';

/** The allow-list of verbs. */
const SHAREABLE_VERBS = ['select', 'insert', 'update', 'delete', 'merge'];

/** The catalogues, types and operators in the platform's own statements. */
const PLAIN_CATALOGUES = ['pg_class', 'pg_attribute', 'pg_prepared_xacts'];
const PLAIN_TYPES = 'text int4 int8 float8 numeric bool bytea json jsonb oid regclass'.split(' ');
const PLAIN_OPERATORS = '= <> < <= > >= + - * / % || & ~~ !~~ -> ->>'.split(' ');

/** Finds all that a statement can reach, as far as the catalogue is known. Pure. */
export function judge(description: Description, label: string, known: KnownObjects): Reach {
	if (!description.isUnderstood) {
		const obstacles: Obstacle[] = [{ hazard: 'unknown', object: label }];
		return { obstacles, objects: new Set(), missing: [] };
	}
	const reach = reachOf(description, label, isSelfContained(description) ? builtIn : known);
	if (!SHAREABLE_VERBS.includes(description.verb))
		reach.obstacles.unshift({ hazard: 'transaction', object: label });
	return reach;
}

/**
 * Whether a transaction of its own is all that a statement with these obstacles needs. A deferred check may hold up the next one
 * on its connection, because COMMIT has no timeout. Pure.
 */
export function needsOnlyOwnCommit(
	description: Description,
	obstacles: readonly Obstacle[],
): boolean {
	return (
		description.isUnderstood &&
		SHAREABLE_VERBS.includes(description.verb) &&
		obstacles.every(({ hazard }) => hazard === 'time' || hazard === 'transaction')
	);
}

/** Finds all that any statement on a table can reach. Pure. */
export function judgeTable(name: string, known: KnownObjects): Reach {
	const tables = (['read', 'insert', 'update', 'delete'] as const).map((access) => ({
		schema: undefined,
		name,
		access,
		usesDefaults: access === 'insert',
		givenColumns: [],
	}));
	return reachOf({ ...noReferences(), tables }, name, known);
}

/** Names the functions, operators and types of ordinary statements, so that they are known before the first one. Pure. */
export function judgeCommonNames(known: KnownObjects): Reach {
	const named = (name: string) => ({ schema: undefined, name, constants: [] });
	const common = {
		...noReferences(),
		functions: [...SHAREABLE, 'now'].map(named),
		operators: [...PLAIN_OPERATORS, '~~*', '@>'].map(named),
		types: [...PLAIN_TYPES, 'timestamptz', 'timestamp', 'date', 'interval', 'uuid'].map(named),
	};
	return reachOf(common, '', known);
}

/** Whether a parameter may be read as the time of the transaction. */
export function mayHoldNow(value: SqlValue): boolean {
	if (typeof value === 'string') return mayMeanNow(value);
	if (typeof value !== 'object' || value === null) return false;
	if ('json' in value) return mayMeanNow(value.json);
	return isSqlArray(value) && value.array.some(mayHoldNow);
}

/** Whether a statement uses only the platform's tables, and parts of the server that need no lookup. */
export function isSelfContained({ tables, functions, types, operators }: References): boolean {
	return (
		tables.every((table) => isPlatformTable(table) || isPlainCatalogue(table)) &&
		functions.every(
			(call) => call.schema === undefined && (isKnownByName(call) || isPlatformFunction(call)),
		) &&
		types.every(({ schema, name }) => schema === undefined && PLAIN_TYPES.includes(name)) &&
		operators.every(({ schema, name }) => schema === undefined && PLAIN_OPERATORS.includes(name))
	);
}

function isPlainCatalogue({ schema, name, access }: TableUse): boolean {
	return schema === undefined && access === 'read' && PLAIN_CATALOGUES.includes(name);
}

/** Stands in for the catalogue. A function that it lacks is judged by its name. */
function builtIn({ kind, name }: ObjectName): readonly CatalogueObject[] {
	if (kind !== 'relation') return [];
	const parts = [{ label: `the catalogue ${name}`, hazard: 'transaction' as const }];
	return [{ id: 0, stamp: 0, hasOwnPath: false, parts }];
}
