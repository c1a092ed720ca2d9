import { issue } from '../../database/session/issue.ts';
import { sql } from '../../database/statements/sql.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import type { FeatureParts } from '../../service/feature.ts';
import { eventLimits } from '../events/limits.ts';
import { somePending } from '../events/store/append.ts';
import { horizon, someHeldBack } from '../events/store/horizon.ts';
import { type ChainHead, extended, toChainHead } from './hash-chain.ts';
import { aggregateLimits } from './limits.ts';

/**
 * Stores the hash of the chain soon after each change. Writers cannot do that: they would all conflict on its end. The
 * hash at a position depends only on the log, so several instances may seal at once.
 */
export class Sealer {
	readonly #task: BackgroundTask;

	constructor(database: Database, { host, telemetry }: Pick<FeatureParts, 'host' | 'telemetry'>) {
		const seal = async (session: SqlSession): Promise<boolean> => {
			const [isWaiting, last] = await Promise.all([someWaiting(session), lastSeal(session)]);
			if (isWaiting) this.wake();
			return sealNext(session, host.crypto, last);
		};
		this.#task = new BackgroundTask({
			clock: host.clock,
			run: async () => {
				let hasMore = true;
				while (hasMore && this.#task.isActive) {
					hasMore = await database.transaction(seal, 'read-committed');
				}
			},
			retryDelayMs: aggregateLimits.sealDelayMs,
			onError: (error) => {
				const fields = { service: database.name, error: String(error) };
				telemetry.log('warn', 'events could not be sealed', fields);
			},
		});
		this.#task.start(Infinity);
	}

	/** Called when events may have been committed. */
	wake(): void {
		this.#task.wakeIn(aggregateLimits.sealDelayMs);
	}

	close(): Promise<void> {
		return this.#task.close();
	}
}

/** Whether committed events cannot be sealed yet. */
async function someWaiting(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(
		sql`select 1 as found where ${somePending} or ${someHeldBack}`,
	);
	return rows.length > 0;
}

async function lastSeal(session: SqlSession): Promise<ChainHead> {
	const { rows } = await session.query(
		sql`select position, hash from flotilla_seals order by position desc limit 1`,
	);
	return toChainHead(rows[0]);
}

/** Seals the events after the last seal. Returns whether there may be more. */
async function sealNext(
	session: SqlSession,
	crypto: Cryptography,
	last: ChainHead,
): Promise<boolean> {
	let chain = last;
	const { rows } = await session.query(sql`
		select position, hash from flotilla_log
		where position > ${chain.position} and position <= ${horizon} and hash is not null
		order by position limit ${eventLimits.readBatchSize}`);
	if (rows.length === 0) return false;
	for (const row of rows) chain = extended(crypto, chain, toChainHead(row));
	issue(
		session,
		sql`insert into flotilla_seals (position, hash) values (${chain.position}, ${chain.hash}) on conflict do nothing`,
	);
	return rows.length === eventLimits.readBatchSize;
}
