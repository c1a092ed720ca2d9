import { singleStatement } from '../../../database/session/single-statement.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { StoredEvent } from '../model/event.ts';
import { lockAtEnd } from '../store/append.ts';
import { epochInsert } from '../store/epoch-table.ts';
import { newestPosition } from '../store/log.ts';
import { isEventLost } from '../store/log-deletion.ts';
import { markStart } from '../store/start-points.ts';

export interface LogEpochsParts {
	readonly database: Database;
	readonly host: Pick<Host, 'clock' | 'crypto'>;
	readonly telemetry: Telemetry;
}

/** Begins the epochs of one log for this process, and reports when its database has gone back. See `epochs.ts`. */
export class LogEpochs {
	readonly #parts: LogEpochsParts;
	/** The newest event that this process has committed since the last break; 0 for none. */
	#position = 0;
	#id = '';
	#hasBegun = false;

	constructor(parts: LogEpochsParts) {
		const { database, telemetry } = parts;
		this.#parts = parts;
		database.continuity?.onBreak(() => {
			const message = 'the database server has restarted or was replaced';
			telemetry.log('warn', message, { service: database.name });
		});
	}

	/** Call it before this process gives a position to any event. */
	async begin(): Promise<void> {
		const { database } = this.#parts;
		if (!this.#hasBegun) database.continuity?.onResume((session) => this.#resume(session));
		this.#hasBegun = true;
		await singleStatement(database, 'transaction', (session) => this.#insert(session));
	}

	committed({ position, id }: StoredEvent): void {
		if (position < this.#position) return;
		this.#position = position;
		this.#id = id;
	}

	#insert(session: SqlSession): Promise<unknown> {
		const { database, host } = this.#parts;
		const nonce = Buffer.from(host.crypto.randomBytes(4)).toString('hex');
		return Promise.all([
			lockAtEnd(session, database),
			session.query(epochInsert(newestPosition, Math.floor(host.clock.wallMs()), nonce)),
		]);
	}

	async #resume(session: SqlSession): Promise<void> {
		const { database, host, telemetry } = this.#parts;
		const [isLost] = await Promise.all([
			isEventLost(session, { position: this.#position, id: this.#id }),
			// A subscription may be among the lost commits. Its next renewal begins here.
			markStart(session, [], host.clock.wallMs()),
			this.#insert(session),
		]);
		this.#position = 0;
		if (!isLost) return;
		telemetry.log('error', 'the database went back in time, and has lost acknowledged commits', {
			service: database.name,
			lost_event_id: this.#id,
			remedy:
				'Work continues from what is stored. Check other systems for effects of the lost commands, and replicate synchronously.',
		});
	}
}
