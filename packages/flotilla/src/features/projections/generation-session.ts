import type { SqlSession, SqlStatement } from '../../host/database.ts';
import { throwInvalidProjection } from './invalid-projection.ts';
import { type GenerationId, projectionsNamed, replacePlaceholders } from './table-names.ts';

type Template = SqlStatement['strings'];

/** Returns a function that wraps sessions, so that the statements of query libraries use the tables of a generation. */
export function sessionsOf(generation: GenerationId): (session: SqlSession) => SqlSession {
	// Engines find prepared statements by the identity of their strings.
	const known = new WeakMap<Template, Template>();
	const withTables = (template: Template): Template => {
		const strings = known.get(template) ?? template.map((text) => ownTablesIn(text, generation));
		known.set(template, strings);
		return strings;
	};
	return (session) => ({
		query: (statement) =>
			session.query(
				statement.isRaw ? { ...statement, strings: withTables(statement.strings) } : statement,
			),
	});
}

function ownTablesIn(text: string, generation: GenerationId): string {
	const other = projectionsNamed(text).find((name) => name !== generation.projection);
	if (other !== undefined) {
		throwInvalidProjection(generation.projection, `a handler uses a table of '${other}'`);
	}
	return replacePlaceholders(text, [generation]);
}
