import type { App } from 'flotilla';
import type { Dialect } from 'flotilla/engine';
import { codeOf } from 'flotilla/internal';
import type { ServiceHead } from './snapshot/format.ts';
import { serviceTables } from './table-match.ts';

const dialects = ['postgres', 'sqlite'] as const;

/** Warns of tables and columns that no migration names, such as partitions made at run time. A snapshot has their rows, but no definition. */
export function unmigratedWarnings(app: App, heads: readonly ServiceHead[]): readonly string[] {
	const names = new Set(
		[...app.services, ...app.features, ...app.services.flatMap(({ uses }) => uses)]
			.flatMap(({ migrations = [] }) => migrations)
			.flatMap(({ sql }) =>
				dialects.flatMap((dialect) =>
					namesIn(typeof sql === 'string' ? sql : sql[dialect], dialect),
				),
			),
	);
	const has = (name: string): boolean => names.has(name.toLowerCase());
	const isNamed = ({ name }: { readonly name: string }): boolean =>
		has(name) || name.split('.').every(has);
	const places = heads.flatMap((head) => {
		const { database } = app.services.find(({ contract }) => contract.name === head.name) ?? {};
		// SQLite itself creates the tables behind a virtual one.
		if (database?.managedElsewhere || database?.dialect === 'sqlite') return [];
		return serviceTables(head)
			.filter((table) => table.rows > 0 && ![table, ...table.columns].every(isNamed))
			.map(({ name }) => `${head.name}.${name}`);
	});
	return places.map(
		(place) =>
			`No migration names ${place} with all its columns. A restore needs you to create it, or to skip it.`,
	);
}

/** Also those in strings, because a `do` block may create a table. */
function namesIn(script: string, dialect: Dialect): readonly string[] {
	return codeOf(script, dialect).flatMap(({ kind, value }) => [
		value.toLowerCase(),
		...(kind === 'string' ? namesIn(value, dialect) : []),
	]);
}
