import { sql } from '../../database/sql.ts';
import type { Timer } from '../../host/clock.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import { limits } from '../../limits.ts';
import type { FeatureParts } from '../../service/feature.ts';
import { hasUnnumbered } from '../events/log.ts';
import { extended, toChainHead } from './hash-chain.ts';

/**
 * Stores the hash of the chain soon after each change. Writers cannot do that: they would all conflict on its end. The
 * hash at a position depends only on the log, so several instances may seal at once.
 */
export class Sealer {
	readonly #database: Database;
	readonly #parts: Pick<FeatureParts, 'host' | 'telemetry'>;
	#timer: Timer | undefined;
	#working: Promise<void> = Promise.resolve();
	#isClosed = false;

	constructor(database: Database, parts: Pick<FeatureParts, 'host' | 'telemetry'>) {
		this.#database = database;
		this.#parts = parts;
	}

	/** Called when events may have been committed. */
	wake(): void {
		if (this.#timer !== undefined || this.#isClosed) return;
		this.#timer = this.#parts.host.clock.setTimer(limits.sealAfterMs, () => {
			this.#working = this.#working.then(() => this.#sealAll());
		});
		this.#timer.keepAlive(false);
	}

	async close(): Promise<void> {
		this.#isClosed = true;
		this.#timer?.cancel();
		await this.#working;
	}

	async #sealAll(): Promise<void> {
		const { host, telemetry } = this.#parts;
		this.#timer = undefined;
		try {
			for (let isMore = true; isMore && !this.#isClosed; ) {
				isMore = await this.#database.transaction(async (session) => {
					if (await hasUnnumbered(session)) this.wake();
					return sealNext(session, host.crypto);
				}, 'read-committed');
			}
		} catch (error) {
			telemetry.log('warn', 'events could not be sealed', {
				service: this.#database.name,
				error: String(error),
			});
			this.wake();
		}
	}
}

/** Seals the next events. Returns whether there may be more. */
async function sealNext(session: SqlSession, crypto: Cryptography): Promise<boolean> {
	const last = await session.query(
		sql`select position, hash from flotilla_seals order by position desc limit 1`,
	);
	let chain = toChainHead(last.rows[0]);
	const { rows } = await session.query(sql`
		select position, hash from flotilla_log where position > ${chain.position} and hash is not null
		order by position limit ${limits.eventsReadAtOnce}`);
	if (rows.length === 0) return false;
	for (const row of rows) chain = extended(crypto, chain, toChainHead(row));
	await session.query(sql`
		insert into flotilla_seals (position, hash) values (${chain.position}, ${chain.hash}) on conflict do nothing`);
	return rows.length === limits.eventsReadAtOnce;
}
