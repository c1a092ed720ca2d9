import type { App } from 'flotilla';
import type { ServiceHead } from './snapshot/format.ts';
import { serviceTables } from './table-match.ts';

/** Warns of tables and columns that no migration names, such as partitions made at run time. A snapshot has their rows, but no definition. */
export function unmigratedWarnings(app: App, heads: readonly ServiceHead[]): readonly string[] {
	const scripts = [...app.services, ...app.features, ...app.services.flatMap(({ uses }) => uses)]
		.flatMap(({ migrations = [] }) => migrations)
		.flatMap(({ sql }) => (typeof sql === 'string' ? sql : Object.values(sql)));
	const words = new Set(scripts.flatMap(wordsOf));
	const isNamed = ({ name }: { readonly name: string }): boolean =>
		wordsOf(name).every((word) => words.has(word));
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

function wordsOf(text: string): readonly string[] {
	return text.toLowerCase().match(/\w+/g) ?? [];
}
