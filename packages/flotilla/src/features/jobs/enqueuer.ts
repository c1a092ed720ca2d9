import type { Context } from '../../context/context.ts';
import { sharedNow } from '../../database/shared-clock.ts';
import type { Database, SqlSession } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Limits } from '../../limits.ts';
import type { Service } from '../../service/service.ts';
import type { TransactionPart, TransactionRun } from '../../work/transaction-part.ts';
import type { NewJob } from './job.ts';
import { commandsByNeed, JobBatch, type JobBatchParts } from './job-batch.ts';
import type { JobCount } from './job-count.ts';
import { insertJobs } from './job-store.ts';

export interface EnqueuerParts {
	readonly service: Service;
	readonly database: Database;
	readonly count: JobCount;
	readonly host: Host;
	/** Called when jobs have been committed, here or in another process. */
	readonly wake: () => void;
	readonly limits: Limits;
}

/** Notifies the other processes of a database about due jobs. */
export const jobsMessage = 'jobs';

/** Adds `t.enqueue` to the transactions of one service, and announces the jobs after the commit. */
export class Enqueuer implements TransactionPart {
	readonly #parts: EnqueuerParts;
	readonly #commands: JobBatchParts['commands'];

	constructor(parts: EnqueuerParts) {
		this.#parts = parts;
		this.#commands = commandsByNeed(parts.service.needs);
		parts.database.onNotify((message) => {
			// An empty message means that any other one may have been lost.
			if (message === jobsMessage || message === '') parts.wake();
		});
	}

	begin(context: Context): TransactionRun {
		const { service, database, count, host, limits } = this.#parts;
		const { clock, random } = host;
		const isFull = (): boolean => count.isFull;
		const batch = new JobBatch({
			sender: service.contract.name,
			commands: this.#commands,
			context,
			clock,
			random,
			isFull,
			limits,
		});
		let jobs: readonly NewJob[] = [];
		return {
			members: { enqueue: batch.enqueue },
			write: (session: SqlSession) => {
				jobs = batch.close();
				insertJobs(session, jobs, sharedNow(database, clock));
			},
			committed: () => {
				if (jobs.length > 0) this.#committed();
			},
		};
	}

	#committed(): void {
		const { count, database, wake } = this.#parts;
		wake();
		database.notify(jobsMessage);
		// Without a count, the limit holds from the next one on.
		count.refresh().catch(() => {});
	}
}
