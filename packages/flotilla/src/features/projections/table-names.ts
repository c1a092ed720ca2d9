import { type Sql, sql } from '../../database/sql.ts';

/** Names one set of the tables of a projection. Each version and each rebuild makes another. */
export interface GenerationId {
	readonly projection: string;
	readonly version: number;
	readonly number: number;
}

/** The name in the database: `popular_v2_g3_sold`. The limits of its parts keep it within PostgreSQL's 63 bytes. */
export function storedName({ projection, version, number }: GenerationId, table: string): string {
	return `${projection}_v${version}_g${number}_${table}`;
}

/** Stands for a table until a snapshot knows the generation. Elsewhere the database rejects it, and quotes it. */
export function placeholder(projection: string, table: string): string {
	return `"only in read(): ${projection}.${table}"`;
}

/**
 * Also finds `"projection:sales:sold"`, the name of a table for query libraries. They need one name in `read` and in the
 * handlers, without a dot, and Prisma puts a schema before it.
 */
const placeholders = /(?:"only in read\(\): |(?:"[^"]+"\.)?"projection:)(\w+)[.:](\w+)"/g;

/** The projections whose placeholders a piece of SQL has. */
export function projectionsNamed(text: string): readonly string[] {
	return Array.from(text.matchAll(placeholders), ([, projection]) => projection as string);
}

/** Puts the names of stored tables into a piece of SQL. @param generations One for each projection that the text names. */
export function replacePlaceholders(text: string, generations: readonly GenerationId[]): string {
	return text.replaceAll(placeholders, (_, projection, table) =>
		storedName(generations.find((one) => one.projection === projection) as GenerationId, table),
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
