// SQLite changes a table by a copy that replaces it. Dropping the original would cascade to the rows of other tables, and
// `pragma foreign_keys` has no effect in a transaction. So such a migration gets a transaction that begins without foreign
// keys, and they are checked after it (https://sqlite.org/lang_altertable.html#otheralter).

import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Database, ScriptSession, SqlSession } from '../../host/database.ts';
import { nameAfter, nameAt, referencedTables, statementsIn } from '../../sql/ddl.ts';
import type { Token } from '../../sql/lexer.ts';
import { afterPhrase, beginsWith, hasPhrase, isSyntax } from '../../sql/tokens.ts';
import { separateReads } from '../session/single-statement.ts';
import { sql } from '../statements/sql.ts';
import { type Step, scriptOf } from './migration-steps.ts';

/** How the next transaction of a database treats foreign keys. */
export interface ForeignKeyPlan {
	readonly isEnforced: boolean;
	/** The first pending step that needs the opposite, and so a later transaction. */
	readonly until: Step | undefined;
	/** Runs a step of the transaction on SQLite. */
	run(session: ScriptSession, step: Step): Promise<void>;
}

/** A statement of a migration. Names are in lower case, because SQLite ignores case. */
interface Statement {
	readonly text: string;
	readonly referenced: readonly string[];
	readonly dropped: string | undefined;
	readonly renamed: { readonly from: string; readonly to: string } | undefined;
	/** Whether it is a pragma about foreign keys. */
	readonly isPragma: boolean;
	readonly turnsKeysOff: boolean;
	/** Whether it may set off the action of a foreign key. */
	readonly changesRows: boolean;
}

/** The numbers of rows without their parent row, by a description of the foreign key. */
type Orphans = ReadonlyMap<string, number>;

/** Plans the transaction that runs the first of the pending steps. */
export async function planForeignKeys(
	database: Database,
	pending: readonly Step[],
): Promise<ForeignKeyPlan> {
	const own = database.dialect === 'sqlite' ? pending.filter((s) => s.owner !== 'flotilla') : [];
	const statementsOf = (step: Step) => read(scriptOf(step, database));
	const dropsTable = own.flatMap(statementsOf).some(({ dropped }) => dropped !== undefined);
	const parents = new Set(dropsTable ? await parentTables(separateReads(database)) : []);
	const needs = own.flatMap((step) => {
		const statements = statementsOf(step);
		if (needsKeysOff(statements, parents)) return { step, isEnforced: false };
		return statements.some(({ changesRows }) => changesRows) ? { step, isEnforced: true } : [];
	});
	const isEnforced = needs[0]?.isEnforced ?? true;
	const until = needs.find((need) => need.isEnforced !== isEnforced)?.step;
	if (isEnforced)
		return { isEnforced, until, run: (session, step) => session.script(scriptOf(step, database)) };
	// Imported data may have orphans already. The check fails on a malformed key, which a rebuild may be about to correct.
	const tolerated = await orphansOf(separateReads(database)).catch((): Orphans => new Map());
	return {
		isEnforced,
		until,
		async run(session, step) {
			if (step.owner === 'flotilla') return session.script(scriptOf(step, database));
			await session.script(rebuildingScript(statementsOf(step), parents, database));
			rejectNewOrphans(await orphansOf(session), tolerated);
		},
	};
}

/** @param parents The tables that foreign keys refer to. It adds those of the statements. */
function needsKeysOff(statements: readonly Statement[], parents: Set<string>): boolean {
	let isNeeded = false;
	for (const { referenced, renamed, dropped, turnsKeysOff } of statements) {
		for (const table of referenced) parents.add(table);
		if (renamed !== undefined && parents.has(renamed.from)) parents.add(renamed.to);
		isNeeded ||= turnsKeysOff || (dropped !== undefined && parents.has(dropped));
	}
	return isNeeded;
}

/** A rebuild may also begin by moving the original aside. Foreign keys must not follow it there. */
function rebuildingScript(
	statements: readonly Statement[],
	parents: ReadonlySet<string>,
	database: Database,
): string {
	const texts = statements.map(({ text, renamed, isPragma }, at) => {
		if (isPragma) return '';
		if (renamed === undefined || !parents.has(renamed.from)) return text;
		const later = statements.slice(at + 1);
		const next = later.find((one) => [one.dropped, one.renamed?.from].includes(renamed.to));
		if (next?.dropped === undefined) return text;
		if (database.kind !== 'replicated')
			return `pragma legacy_alter_table = on; ${text} pragma legacy_alter_table = off;`;
		const message = `on a replicated database, foreign keys would follow '${renamed.from}' to '${renamed.to}', which is dropped. Create the copy under another name, drop '${renamed.from}', and rename the copy.`;
		throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
	});
	return texts.join('');
}

async function parentTables(session: SqlSession): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		select key."table" as parent from sqlite_schema as child join pragma_foreign_key_list(child.name) as key
		where child.type = 'table'`);
	return rows.map(({ parent }) => String(parent).toLowerCase());
}

async function orphansOf(session: SqlSession): Promise<Orphans> {
	const { rows } = await session.query(sql`
		select lower("table") as child, lower(parent) as parent, count(*) as count
		from pragma_foreign_key_check group by 1, 2`);
	return new Map(
		rows.map(({ child, parent, count }) => [
			`of '${child}' without their row of '${parent}'`,
			Number(count),
		]),
	);
}

function rejectNewOrphans(found: Orphans, tolerated: Orphans): void {
	for (const [key, count] of found) {
		if (count <= (tolerated.get(key) ?? 0)) continue;
		const message = `it leaves ${count} rows ${key}. While a table is rebuilt or dropped, foreign keys do not cascade. Keep the parent rows, or delete these rows in the migration.`;
		throw new FlotillaError('FLOTILLA_DATABASE_STATEMENT', message);
	}
}

/** By script. All processes of a simulation read the same ones. */
const known = new Map<string, readonly Statement[]>();

function read(script: string): readonly Statement[] {
	const statements =
		known.get(script) ??
		statementsIn(script, 'sqlite').map(({ text, tokens }): Statement => {
			const pragma = nameAfter(tokens, 'pragma');
			const setting = pragma?.name.toLowerCase();
			const value = pragma && tokens[pragma.next + 1]?.value.toLowerCase();
			return {
				text,
				referenced: referencedTables(tokens).map(({ name }) => name.toLowerCase()),
				dropped: nameAfter(tokens, 'drop table')?.name.toLowerCase(),
				renamed: renamingOf(tokens),
				isPragma: setting === 'foreign_keys' || setting === 'defer_foreign_keys',
				turnsKeysOff:
					setting === 'foreign_keys' && !['on', 'true', 'yes', '1'].includes(value ?? 'on'),
				changesRows: changesRows(tokens),
			};
		});
	known.set(script, statements);
	return statements;
}

function renamingOf(tokens: readonly Token[]): Statement['renamed'] {
	const from = nameAfter(tokens, 'alter table');
	const to = from && nameAt(tokens, afterPhrase(tokens, from.next, 'rename to'));
	return to && { from: from.name.toLowerCase(), to: to.name.toLowerCase() };
}

function changesRows(tokens: readonly Token[]): boolean {
	if (beginsWith(tokens, 'create|alter')) return false;
	return (
		tokens.some((token) => isSyntax(token, 'delete') || isSyntax(token, 'update')) ||
		hasPhrase(tokens, 'replace into')
	);
}
