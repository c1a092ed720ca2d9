import type { Principal } from 'flotilla';
import { memoized } from '../../kernel/collections.ts';
import type { StoredData, StoredRow, StoredTable } from '../../snapshot/stored-data.ts';
import type { Choices } from '../choices.ts';
import type { Entity } from '../entity.ts';
import { isKey, namesPerson, wordsOf } from './names.ts';

/** Some rows of a snapshot that a workload knows from its start, and the callers to whom they belong. */
export interface StoredEntities {
	readonly entities: readonly Entity[];
	/** The owners of those rows. */
	readonly subjects: readonly string[];
	/** Their tenant, and perhaps another one. Empty if the snapshot has none. */
	readonly tenants: readonly string[];
	readonly issuer: string | undefined;
}

/** A row, with those that it belongs to. */
interface OwnedRow {
	readonly fields: StoredRow;
	readonly tenant: string | undefined;
	readonly subject: string | undefined;
}

interface Sorted {
	readonly table: StoredTable;
	/** Groups of rows with the same nulls and the same states. */
	readonly kinds: readonly (readonly OwnedRow[])[];
}

/** Few values make calls collide. */
const ROWS_OF_TABLE = 4;
const SUBJECTS_MAX = 3;
/** A column with at most this many values has a state or a type. */
const STATES_MAX = 12;

/**
 * Chooses rows of one tenant and a few owners. It takes each kind of row in turn, because the few rows that an earlier version has
 * written are those that break a new one.
 *
 * @param given The principals of the scenario, whose tenant the rows must have.
 */
export function storedEntitiesOf(
	data: StoredData,
	choices: Choices,
	given: readonly Principal[] | undefined,
): StoredEntities {
	const { tables, tenants, callers } = sortedOf(data);
	let tenant = given && choices.pick(given).tenant;
	const subjects = new Set<string>();
	const fits = (row: OwnedRow): boolean =>
		(tenant === undefined || (row.tenant ?? tenant) === tenant) &&
		(row.subject === undefined || subjects.has(row.subject) || subjects.size < SUBJECTS_MAX);
	const chosen = new Map<OwnedRow, StoredTable>();
	// The first row decides the tenant, so each table is the first in some runs.
	const first = Math.floor(choices.below(tables.length));
	for (let round = 0; round < ROWS_OF_TABLE; round++) {
		for (const { table, kinds } of [...tables.slice(first), ...tables.slice(0, first)]) {
			const isOpen = (row: OwnedRow): boolean => !chosen.has(row) && fits(row);
			const open = kinds.filter((rows) => rows.some(isOpen));
			if (open.length === 0) continue;
			const fresh = open.filter((rows) => !rows.some((row) => chosen.has(row)));
			const row = choices.pick(choices.pick(fresh.length > 0 ? fresh : open).filter(isOpen));
			chosen.set(row, table);
			tenant ??= row.tenant;
			if (row.subject !== undefined) subjects.add(row.subject);
		}
	}
	tenant ??= tenants.length > 0 ? choices.pick(tenants) : undefined;
	const others = tenants.filter((one) => one !== tenant);
	const issuer = callers.find((one) => one.tenant === tenant)?.issuer;
	const entities = [...chosen].map(([{ fields, subject }, { service, name }]): Entity => {
		const isShared = subject === undefined && tenant === undefined;
		const owner = { issuer: 'snapshot', subject: subject ?? '', scopes: [] };
		const principal = isShared ? undefined : { ...owner, ...(tenant !== undefined && { tenant }) };
		const topic = [...wordsOf(name).toReversed(), ...wordsOf(service)];
		return { origin: `${service}.${name}`, topic, fields, principal };
	});
	const other = others.length > 0 ? [choices.pick(others)] : [];
	return {
		entities,
		subjects: [...subjects],
		tenants: tenant === undefined ? [] : [tenant, ...other],
		issuer,
	};
}

const sortedOf = memoized((data: StoredData) => {
	// The platform calls in the name of a service for the work of a tenant.
	const callers = data.callers.filter(({ issuer }) => issuer !== 'flotilla');
	const subjects = new Set(callers.map(({ subject }) => subject));
	const tenants = new Set(data.callers.flatMap(({ tenant }) => tenant ?? []));
	const tables = data.tables.map((table): Sorted => {
		const columns = [...new Set(table.rows.flatMap((row) => [...row.keys()]))];
		const ofTenant =
			columnWith(tenants, table, columns) ?? columns.find((one) => wordsOf(one)[0] === 'tenant');
		const others = columns.filter((column) => column !== ofTenant);
		const ofOwner =
			columnWith(subjects, table, others) ?? others.find((one) => namesPerson(one) && isKey(one));
		const owned = table.rows.map((fields) => ({
			fields,
			tenant: fields.get(ofTenant ?? '')?.toString(),
			subject: fields.get(ofOwner ?? '')?.toString(),
		}));
		for (const { tenant } of owned) if (tenant !== undefined) tenants.add(tenant);
		return { table, kinds: kindsOf(owned, others) };
	});
	return { tables, tenants: [...tenants], callers };
});

/** The column in which most rows have one of some strings. The platform forgets callers, so other rows have other ones there. */
function columnWith(
	known: ReadonlySet<unknown>,
	{ rows }: StoredTable,
	columns: readonly string[],
): string | undefined {
	const counts = columns.map((column) => rows.filter((row) => known.has(row.get(column))).length);
	return columns[counts.indexOf(Math.max(1, ...counts))];
}

function kindsOf(rows: readonly OwnedRow[], columns: readonly string[]): Sorted['kinds'] {
	const hasStates = columns.map(
		(column) => new Set(rows.map(({ fields }) => fields.get(column))).size <= STATES_MAX,
	);
	const kindOf = ({ fields }: OwnedRow): string =>
		JSON.stringify(
			columns.map((column, index) => (hasStates[index] ? fields.get(column) : fields.has(column))),
		);
	return [...Map.groupBy(rows, kindOf).values()];
}
