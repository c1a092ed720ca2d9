import { changeGrant, readGrants, releaseOf } from '../../database/leases/lease-table.ts';
import { sql } from '../../database/statements/sql.ts';
import type { Clock } from '../../host/clock.ts';
import type { Database } from '../../host/database.ts';
import type { LockClaim, LockQueues, LockTicket } from '../../host/lock-store.ts';
import { lockLimits } from './limits.ts';
import { Poller } from './poller.ts';
import { recordHolder, recordOf } from './queue-table.ts';

/**
 * Records each holder of a lock of another store in the database of the service, where `t.fence` finds it. The record
 * replaces the previous holder before the new one reads anything. It compares no tokens, so fences hold even when the
 * store loses its data.
 */
export function recordedLocks(store: LockQueues, database: Database, clock: Clock): LockQueues {
	const sweeps = new Poller(clock, lockLimits.sweepIntervalMs, () => sweep(store, database));
	return {
		ticket(claim) {
			sweeps.want();
			return recordedTicket(store.ticket(claim), database, claim);
		},
		list: () => store.list(),
		close() {
			sweeps.close();
			return store.close();
		},
	};
}

function recordedTicket(ticket: LockTicket, database: Database, claim: LockClaim): LockTicket {
	let recorded: Promise<void> | undefined;
	let hasFailed = false;
	const enter = async (): Promise<void> => {
		// A failed record may still arrive, and open the fence behind a successor. So its claim must never hold the lock.
		recorded ??= recordHolder(database, claim).catch((error: unknown) => {
			hasFailed = true;
			throw error;
		});
		await recorded;
		// After a pause, this record may have come behind that of a successor. Then neither may write.
		if (!(await ticket.renew())) throw new Error('the claim has expired');
	};
	return {
		async take() {
			const place = await ticket.take();
			if (place.ahead === 0) await enter();
			return place;
		},
		wait: (signal) => ticket.wait(signal).then(enter),
		renew: async () => !hasFailed && ticket.renew(),
		async release() {
			await Promise.all([
				ticket.release(),
				recorded && changeGrant(database, releaseOf(recordOf(claim))),
			]);
		},
	};
}

/** Deletes the records of dead holders. Says whether there were any records. */
async function sweep(store: LockQueues, database: Database): Promise<boolean> {
	const records = sql`select name, holder from flotilla_leases where name like 'holder/%'`;
	const rows = await readGrants(database, records);
	const living = new Set((await store.list()).map(({ id }) => id));
	for (const row of rows) {
		const record = { name: String(row.name), holder: String(row.holder) };
		if (!living.has(record.holder)) await changeGrant(database, releaseOf(record));
	}
	return rows.length > 0;
}
