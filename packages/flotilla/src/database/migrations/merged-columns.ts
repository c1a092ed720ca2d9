import { statementsIn } from '../../sql/ddl.ts';
import type { Token } from '../../sql/lexer.ts';
import { type Replacement, replaced } from '../../sql/script.ts';
import { beginsWith, itemsAt } from '../../sql/tokens.ts';

/** By the joined scripts. All services, and all runs of a simulation, merge the same few lists. */
const known = new Map<string, readonly string[]>();

/**
 * Moves each column that a script adds into the `create table` of an earlier script. SQLite parses its whole schema again
 * after each `alter table`, which is most of the cost of a new database. Only for the platform's scripts: a test shows that
 * their tables come out the same.
 */
export function withColumnsMerged(scripts: readonly string[]): readonly string[] {
	const key = JSON.stringify(scripts);
	const merged = known.get(key) ?? merge(scripts);
	known.set(key, merged);
	return merged;
}

/** The end of the last column of a table, and the changes of the script that creates it. */
interface Creation {
	readonly end: number;
	readonly changes: Replacement[];
}

function merge(scripts: readonly string[]): readonly string[] {
	const creations = new Map<string | undefined, Creation>();
	const edits = scripts.map((script) => {
		const changes: Replacement[] = [];
		for (const { text, start, tokens } of statementsIn(script, 'sqlite')) {
			const table = tokens[2]?.value;
			if (beginsWith(tokens, 'create table _ ('))
				creations.set(table, { end: endOfColumns(tokens), changes });
			const creation = creations.get(table);
			if (!beginsWith(tokens, 'alter table _ add column') || creation === undefined) continue;
			const column = script.slice(tokens[5]?.start, tokens.at(-1)?.end);
			creation.changes.push({ start: creation.end, end: creation.end, text: `, ${column}` });
			changes.push({ start: tokens[0]?.start ?? start, end: start + text.length, text: '' });
		}
		return { script, changes };
	});
	return edits.map(({ script, changes }) =>
		replaced(
			script,
			changes.sort((one, other) => one.start - other.start),
		),
	);
}

function endOfColumns(creation: readonly Token[]): number {
	const last = itemsAt(creation, 4).findLast(
		(item) => !beginsWith(item, 'primary|unique|check|foreign|constraint'),
	);
	return last?.at(-1)?.end ?? 0;
}
