import { DatabaseSync } from 'node:sqlite';
import { AuditEntry } from './contract.ts';
import { limits } from './limits.ts';

/** Makes a change. Returns the reason if it has changed nothing, and rejects if nobody knows. */
export type Change = () => Promise<string | undefined>;

// The log stores the outcome 'rejected' under this name.
const storedRejected = 'refused';

interface Intent extends Pick<AuditEntry, 'subject' | 'action' | 'target'> {
	/** The same for each attempt of a command. */
	readonly commandId: string;
}

/** The changes of operators. Unlike telemetry, each entry is synced, and a change without an entry does not happen. */
export class AuditLog implements Disposable {
	readonly #database: DatabaseSync;

	constructor(file: string) {
		this.#database = new DatabaseSync(file);
		this.#database.exec(`
			pragma synchronous = extra;
			create table if not exists entries (
				id integer primary key, commandId text unique, timeMs real, subject text,
				action text, target text, outcome text, reason text
			) strict`);
	}

	/**
	 * Writes the intent, makes the change, and writes its outcome. A command that is repeated after a crash gets the first entry and changes
	 * nothing: a second "drop" would hit the next event.
	 */
	async record(
		{ commandId, subject, action, target }: Intent,
		change: Change,
	): Promise<AuditEntry> {
		const database = this.#database;
		const added = database
			.prepare(
				`insert or ignore into entries values (null, ?, ?, ?, ?, ?, 'unknown', 'No outcome is recorded.')`,
			)
			.run(commandId, Date.now(), subject, action, target);
		if (added.changes > 0) {
			const { outcome, reason } = await outcomeOf(change);
			const id = Number(added.lastInsertRowid);
			database
				.prepare('update entries set outcome = ?, reason = ? where id = ?')
				.run(outcome === 'rejected' ? storedRejected : outcome, reason, id);
			database.prepare('delete from entries where id <= ?').run(id - limits.auditEntries);
		}
		return entryOf(database.prepare('select * from entries where commandId = ?').get(commandId));
	}

	list(cursor: string | undefined): { rows: AuditEntry[]; next?: string } {
		const rows = this.#database
			.prepare('select * from entries where id < ? order by id desc limit ?')
			.all(Number(cursor ?? Number.MAX_SAFE_INTEGER), limits.resultRows)
			.map(entryOf);
		return rows.length < limits.resultRows ? { rows } : { rows, next: String(rows.at(-1)?.id) };
	}

	[Symbol.dispose](): void {
		this.#database.close();
	}
}

function entryOf(row: Readonly<Record<string, unknown>> | undefined): AuditEntry {
	return AuditEntry.parse(row?.outcome === storedRejected ? { ...row, outcome: 'rejected' } : row);
}

async function outcomeOf(change: Change): Promise<Pick<AuditEntry, 'outcome' | 'reason'>> {
	try {
		const rejection = await change();
		if (rejection === undefined) return { outcome: 'done', reason: '' };
		return { outcome: 'rejected', reason: `${rejection} Nothing was changed.` };
	} catch (error) {
		return {
			outcome: 'unknown',
			reason: `It may have taken effect, so look before you repeat it: ${(error as Error).message}`,
		};
	}
}
