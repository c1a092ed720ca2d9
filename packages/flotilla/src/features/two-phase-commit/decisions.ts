import type { Migration } from '../../database/migrations/migration.ts';
import type { Writer } from '../../database/session/session.ts';
import { setBased } from '../../database/statements/set-based.ts';
import { sql } from '../../database/statements/sql.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import { formatLimits } from '../../host/format-limits.ts';
import { commitLimits } from './limits.ts';
import type { Outcome } from './protocol.ts';

/**
 * The decisions about transactions that a service coordinates. A `commit` stays until all participants have
 * it. Without a row, the transaction is aborted or undecided.
 */
export const decisionsMigration: Migration = {
	name: 'flotilla-0007-decisions',
	sql: `
create table flotilla_decisions (
	id text not null primary key,
	outcome text not null,
	participants text not null,
	decided_at_ms bigint not null
);
`,
};

/** A commit that some participants may not know yet. */
export interface Decision {
	readonly transaction: string;
	/** The names of the services that took part. */
	readonly participants: readonly string[];
}

/** Decides to commit, within the transaction that records the result. Returns whether it was the first decision. */
export async function decideCommit(
	t: Writer,
	{ transaction, participants }: Decision,
	nowMs: number,
): Promise<boolean> {
	const { changes } = await t.run`
		insert into flotilla_decisions (id, outcome, participants, decided_at_ms)
		values (${transaction}, 'commit', ${JSON.stringify(participants)}, ${nowMs})
		on conflict (id) do nothing`;
	return changes > 0;
}

export async function findOutcome(
	session: SqlSession,
	transaction: string,
): Promise<Outcome | undefined> {
	const { rows } = await session.query(
		sql`select outcome from flotilla_decisions where id = ${transaction}`,
	);
	return rows[0]?.outcome as Outcome | undefined;
}

/** Aborts a transaction that nobody works on, unless it is decided. Returns the decision. */
export function recover(database: Database, transaction: string, nowMs: number): Promise<Outcome> {
	return database.transaction(async (session) => {
		// One statement writes and reads, because a commit can be forgotten between two.
		const { rows } = await session.query(sql`
			insert into flotilla_decisions (id, outcome, participants, decided_at_ms)
			values (${transaction}, 'abort', '[]', ${nowMs})
			on conflict (id) do update set outcome = flotilla_decisions.outcome returning outcome`);
		// No coordinator of that time can still decide.
		await session.query(
			setBased(sql`
			delete from flotilla_decisions
			where outcome = 'abort' and decided_at_ms < ${nowMs - formatLimits.idempotencyWindowMs}`),
		);
		return rows[0]?.outcome as Outcome;
	}, 'read-committed');
}

export async function listCommits(session: SqlSession): Promise<readonly Decision[]> {
	const { rows } = await session.query(sql`
		select id, participants from flotilla_decisions where outcome = 'commit'
		order by decided_at_ms limit ${commitLimits.decisionBatchSize}`);
	return rows.map(({ id, participants }) => ({
		transaction: String(id),
		participants: JSON.parse(String(participants)),
	}));
}

/** Forgets a commit that all participants know. */
export async function forgetCommit(database: Database, transaction: string): Promise<void> {
	const { strings, values } = sql`delete from flotilla_decisions where id = ${transaction}`;
	// As a write it leaves in the packet of its group, and needs no round trip of its own.
	await database.transaction(
		(session) => session.query({ strings, values, isWrite: true }),
		'read-committed',
	);
}
