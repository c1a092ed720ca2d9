import { type Sql, sql } from '../../database/statements/sql.ts';
import { codeOf } from '../../sql/lexer.ts';
import { replaced } from '../../sql/script.ts';
import { isSyntax } from '../../sql/tokens.ts';

/** Names one set of the tables of a projection. Each version and each rebuild makes another. */
export interface GenerationId {
	readonly projection: string;
	readonly version: number;
	readonly number: number;
}

/** A placeholder, and its position in a piece of SQL. */
interface Placeholder {
	readonly projection: string;
	readonly table: string;
	readonly start: number;
	readonly end: number;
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
const PLACEHOLDER = /^(?:only in read\(\): |projection:)(\w+)[.:](\w+)$/;

function placeholdersIn(text: string): readonly Placeholder[] {
	if (!text.includes('"')) return [];
	const tokens = codeOf(text, 'postgres');
	return tokens.flatMap(({ kind, value, start, end }, at) => {
		const [, projection, table] = (kind === 'quoted' && PLACEHOLDER.exec(value)) || [];
		if (projection === undefined || table === undefined) return [];
		const schema = isSyntax(tokens[at - 1], '.') ? tokens[at - 2] : undefined;
		return { projection, table, start: schema?.start ?? start, end };
	});
}

/** The projections whose placeholders a piece of SQL has. */
export function projectionsNamed(text: string): readonly string[] {
	return placeholdersIn(text).map(({ projection }) => projection);
}

/** Puts the names of stored tables into a piece of SQL. @param generations One for each projection that the text names. */
export function replacePlaceholders(text: string, generations: readonly GenerationId[]): string {
	const replacements = placeholdersIn(text).map(({ projection, table, start, end }) => {
		const generation = generations.find((one) => one.projection === projection) as GenerationId;
		return { start, end, text: storedName(generation, table) };
	});
	return replaced(text, replacements);
}

/** Makes a piece of SQL for each table. */
export function tablePieces(
	tables: readonly string[],
	nameOf: (table: string) => string,
): Readonly<Record<string, Sql>> {
	const piece = (text: readonly string[]): Sql => sql(Object.assign(text, { raw: text }));
	return Object.fromEntries(tables.map((table) => [table, piece([nameOf(table)])]));
}
