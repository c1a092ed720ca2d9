import { PGlite } from '@electric-sql/pglite';
import { EmbeddedServer } from '@flotilla/postgres/embedded';
import { postgresError } from '@flotilla/postgres/protocol';
import { isFlotillaError } from 'flotilla';
import type { Database, OpenDatabaseOptions } from 'flotilla/engine';
import { hostLimits } from 'flotilla/internal';
import { loadExtensions } from './extensions.ts';
import { LockWaits, PREPARING_PARAMETERS } from './lock-waits.ts';
import { SessionSocket } from './session-socket.ts';

const LOCK_NOT_AVAILABLE = '55P03';

/** PGlite behind the production client. A transaction that meets a lock leaves the session, and retries after the next decision. */
export class SingleSession implements AsyncDisposable {
	readonly pglite: PGlite;
	readonly #lockWaits: LockWaits;
	readonly #server: EmbeddedServer;
	#decision = Promise.withResolvers<true>();

	static async start(dataDir: string, extensions: readonly string[] = []): Promise<SingleSession> {
		const lockWaits = new LockWaits();
		const pglite = await PGlite.create({
			dataDir,
			extensions: { lockWaits: lockWaits.extension, ...(await loadExtensions(extensions)) },
			startParams: [...PGlite.defaultStartParams, ...PREPARING_PARAMETERS],
		});
		return new SingleSession(pglite, lockWaits);
	}

	private constructor(pglite: PGlite, lockWaits: LockWaits) {
		this.pglite = pglite;
		this.#lockWaits = lockWaits;
		this.#server = new EmbeddedServer(() => new SessionSocket(pglite, lockWaits));
	}

	/** Several services may be open at once. Closing the result leaves PGlite open. */
	async open(name: string, options: OpenDatabaseOptions): Promise<Database> {
		const database = await this.#server.open(name, options);
		const patiently = <T>(run: () => Promise<T>) => this.#retryWhileLocked(name, run);
		return {
			name,
			dialect: database.dialect,
			// Services take the same paths as on a server.
			kind: 'server',
			isSingleSession: true,
			hostedBy: options.hostedBy,
			transaction: (work, isolation) => patiently(() => database.transaction(work, isolation)),
			snapshot: (work, isolation) => patiently(() => database.snapshot(work, isolation)),
			exclusive: (work) => patiently(() => database.exclusive(work)),
			prepare: (id, work) => patiently(() => database.prepare(id, work)),
			decide: (id, outcome) => database.decide(id, outcome).finally(() => this.#decided()),
			prepared: () => database.prepared(),
			notify: (message) => database.notify(message),
			onNotify: (listener) => database.onNotify(listener),
			close: () => database.close(),
		};
	}

	[Symbol.asyncDispose](): Promise<void> {
		return this.pglite.close();
	}

	async #retryWhileLocked<T>(name: string, run: () => Promise<T>): Promise<T> {
		for (;;) {
			const decision = this.#decision.promise;
			const { cancelled } = this.#lockWaits;
			try {
				return await run();
			} catch (error) {
				const isCancelled = isFlotillaError(error) && error.details.isTimeout === true;
				if (!isCancelled || this.#lockWaits.cancelled === cancelled) throw error;
			}
			const expiry = Promise.withResolvers<false>();
			using _ = setTimeout(expiry.resolve, hostLimits.preparedWaitMs, false);
			if (await Promise.race([decision, expiry.promise])) continue;
			throw postgresError(name, { code: LOCK_NOT_AVAILABLE });
		}
	}

	#decided(): void {
		this.#decision.resolve(true);
		this.#decision = Promise.withResolvers();
	}
}
