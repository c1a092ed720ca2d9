import { type Sql, sql } from '../../database/sql.ts';

/** Names one set of the tables of a view. Each version and each rebuild makes another. */
export interface GenerationId {
	readonly view: string;
	readonly version: number;
	readonly number: number;
}

/** The name in the database: `popular_v2_g3_sold`. The limits of its parts keep it within PostgreSQL's 63 bytes. */
export function storedName({ view, version, number }: GenerationId, table: string): string {
	return `${view}_v${version}_g${number}_${table}`;
}

/** Stands for a table until a snapshot knows the generation. Elsewhere the database refuses it, and quotes it. */
export function placeholder(view: string, table: string): string {
	return `"only in read(): ${view}.${table}"`;
}

const placeholders = /"only in read\(\): (\w+)\.(\w+)"/g;

/** The views whose placeholders a piece of SQL has. */
export function viewsNamed(text: string): readonly string[] {
	return Array.from(text.matchAll(placeholders), ([, view]) => view as string);
}

/** Puts the names of stored tables into a piece of SQL. @param generations One for each view that the text names. */
export function replacePlaceholders(text: string, generations: readonly GenerationId[]): string {
	return text.replaceAll(placeholders, (_, view, table) =>
		storedName(generations.find((one) => one.view === view) as GenerationId, table),
	);
}

/** Makes a piece of SQL for each table. */
export function tablePieces(
	tables: readonly string[],
	nameOf: (table: string) => string,
): Readonly<Record<string, Sql>> {
	const piece = (text: readonly string[]): Sql => sql(Object.assign(text, { raw: text }));
	return Object.fromEntries(tables.map((table) => [table, piece([nameOf(table)])]));
}
