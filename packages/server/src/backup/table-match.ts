import type { Service } from 'flotilla';
import { storedName } from 'flotilla/projections';
import { fail } from './options.ts';
import type { ServiceHead, Table } from './snapshot/format.ts';

/** A service in a snapshot, and the tables that its target has. */
export interface Pairing {
	readonly service: Service;
	readonly head: ServiceHead;
	readonly targets: readonly Table[];
}

export type Generation = ServiceHead['generations'][number];

/** PostgreSQL folds a name without quotes to lower case, and SQLite keeps its spelling. */
export function namesake<T extends { readonly name: string }>(
	all: readonly T[],
	{ name }: { readonly name: string },
): T | undefined {
	return (
		all.find((one) => one.name === name) ??
		all.find((one) => one.name.toLowerCase() === name.toLowerCase())
	);
}

export function isOfGeneration({ name }: Table, generation: Generation): boolean {
	return name.toLowerCase().startsWith(storedName(generation, '').toLowerCase());
}

/** The tables that neither the platform nor a projection creates. */
export function serviceTables({ tables, generations }: ServiceHead): ServiceHead['tables'] {
	return tables.filter(
		(table) => !isOfPlatform(table) && !generations.some((one) => isOfGeneration(table, one)),
	);
}

/** The tables whose rows a restore replaces. Any other may belong to another app or service in the same schema. */
export function replacedTables(
	targets: readonly Table[],
	head: ServiceHead,
	skipped: readonly string[],
): readonly Table[] {
	const wanted = head.tables
		.filter(({ name }) => !skipped.includes(`${head.name}.${name}`))
		.map((table) => namesake(targets, table));
	return targets.filter((target) => isOfPlatform(target) || wanted.includes(target));
}

/** Returns the target of a table, with the columns of the snapshot in their order. Only its names and types may reach a statement. */
export function targetFor(table: Table, targets: readonly Table[], place: string): Table {
	const target =
		namesake(targets, table) ??
		fail(
			`The snapshot has rows of ${place}, which no migration creates. Create that table, or leave it out with --skip ${place}.`,
		);
	const columns = table.columns.map(
		(column) =>
			namesake(target.columns, column) ??
			fail(
				`The snapshot has the column ${place}.${column.name}, which no migration creates. Add it, and restore again.`,
			),
	);
	return { ...target, columns };
}

/** Rejects a name that would skip nothing, because `--overwrite` would then replace the table that was meant. */
export function checkSkipped(pairings: readonly Pairing[], skipped: readonly string[]): void {
	const places = pairings.flatMap(({ head, targets }) => {
		const added = targets.filter((one) => !isOfPlatform(one) && !namesake(head.tables, one));
		return [...serviceTables(head), ...added].map(({ name }) => `${head.name}.${name}`);
	});
	const unknown = skipped.find((one) => !places.includes(one));
	if (unknown !== undefined)
		fail(
			`'${unknown}' cannot be skipped, because the app has no such table. Nothing was changed. It has: ${places.join(', ') || 'none'}.`,
		);
}

/**
 * Rejects a snapshot whose tables do not fit their targets. Services that share a schema each have all its tables.
 *
 * @returns The tables to leave out: the given ones, and those that only another service has in the target.
 */
export function matchTables(
	pairings: readonly Pairing[],
	skipped: readonly string[],
): readonly string[] {
	for (const pairing of pairings) checkManagedTables(pairing, skipped);
	const all = pairings.flatMap(({ head, targets }) =>
		serviceTables(head).map((table) => ({
			place: `${head.name}.${table.name}`,
			table,
			targets,
			target: namesake(targets, table),
		})),
	);
	const omitted = all.filter(({ table, target }) =>
		all.some(
			(other) =>
				isSameTable(other.table, table) &&
				(skipped.includes(other.place) || (!target && other.target)),
		),
	);
	const loaded = all.filter((one) => !omitted.includes(one));
	for (const { place, table, targets, target } of loaded) {
		if (table.rows > 0) targetFor(table, targets, place);
		const rival =
			target &&
			loaded.find((one) => isSameTable(target, one.target) && !isSameTable(table, one.table));
		if (rival)
			fail(
				`${place} and ${rival.place} would be one table in the target. Give each service its own schema.`,
			);
	}
	return [...skipped, ...omitted.map(({ place }) => place)];
}

function isSameTable(one: Table, other: Table | undefined): boolean {
	return one === other || (one.id !== undefined && one.id === other?.id);
}

/** The history of the other tool is restored too, so the schema must be the one that it describes. */
function checkManagedTables({ service, head, targets }: Pairing, skipped: readonly string[]): void {
	if (!service.database?.managedElsewhere) return;
	for (const target of targets.filter(
		(one) => !isOfPlatform(one) && !/_v\d+_g\d+_/.test(one.name),
	)) {
		const place = `${head.name}.${target.name}`;
		if (
			skipped.includes(place) ||
			namesake(head.tables, target)?.columns.length === target.columns.length
		)
			continue;
		fail(
			`${place} is new or has other columns than in the snapshot. Let your migration tool create the schema of that time, or keep the table as it is with --skip ${place}.`,
		);
	}
}

function isOfPlatform({ name }: Table): boolean {
	return name.startsWith('flotilla_');
}
