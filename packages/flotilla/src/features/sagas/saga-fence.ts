import { batched, rowSource } from '../../database/batched-rows.ts';
import { serverNow } from '../../database/shared-clock.ts';
import { type Sql, sql } from '../../database/sql.ts';
import type { BatchKind } from '../../host/database.ts';

/** The claim of an instance to a saga. */
interface Claim {
	readonly id: string;
	readonly owner: string;
	readonly epoch: number;
}

/**
 * Lets one statement check the claims of all sagas whose steps share a commit.
 *
 * @param update Sets nothing but `changed_at_ms`, and only if the claim holds.
 */
export function asFence(update: Sql, claim: Claim): Sql {
	return batched(update, { kind: fences, rows: [claim], key: claim.id });
}

const claimRows = rowSource<Claim>({ id: 'text', owner: 'text', epoch: 'bigint' });

const fences: BatchKind<Claim> = {
	tables: ['flotilla_sagas'],
	isConditional: true,
	write(claims, dialect) {
		const rows = claimRows(claims, dialect);
		// For a join alone, PostgreSQL reads the whole table, and keeps that plan while the table grows.
		const byId = dialect === 'postgres' ? sql`and id = any(array(select id from ${rows}))` : sql``;
		return sql`
			update flotilla_sagas set changed_at_ms = ${serverNow(dialect)}
			where (id, owner, epoch) in (select id, owner, epoch from ${rows}) ${byId}`;
	},
};
