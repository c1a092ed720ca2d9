import { Latest } from '../kernel/collections.ts';
import { limits } from '../limits.ts';
import type { HandlerRun, RecordedStatement, RecordedTransaction } from './records.ts';

/** An event that a projection is about to apply. */
export interface ProjectedEvent {
	readonly projection: string;
	readonly address: string;
	readonly id: string;
	readonly input: unknown;
}

/** The runs of the handlers of projections. They are not among the other runs, so workloads and most checks see a batch without a run. */
export class ProjectionRuns {
	readonly #runs = new Latest<HandlerRun>(limits.recordedRuns);
	/** By the id of the event. */
	readonly #emitters = new Map<unknown, HandlerRun>();

	get runs(): readonly HandlerRun[] {
		return this.#runs.items;
	}

	/** Learns the ids of events from their insert into the log, where each precedes the address of its event. */
	noteEvents({ shape, statement: { values }, transaction: { run } }: RecordedStatement): void {
		if (run === undefined || shape.verb !== 'insert' || shape.target !== 'flotilla_log') return;
		const ids = values.filter((_, index) =>
			String(values[index + 1]).startsWith(`${run.service}@`),
		);
		for (const id of ids) {
			this.#emitters.set(id, run);
			if (this.#emitters.size > limits.recordedRuns)
				this.#emitters.delete(this.#emitters.keys().next().value);
		}
	}

	/** The only transaction of the new run is its share of the batch. */
	begin(
		event: ProjectedEvent,
		batch: RecordedTransaction,
		{ startMs, order }: { startMs: number; order: number },
	): HandlerRun {
		const { projection, address, id, input } = event;
		const { service, database, machine, statements } = batch;
		const emitter = this.#emitters.get(id);
		const run: HandlerRun = {
			kind: 'subscriber',
			name: `the projection ${projection} on ${address}`,
			key: `${service} ${projection} ${id}`,
			projection: { name: projection, emitter, order },
			traceId: emitter?.traceId ?? '',
			address,
			service,
			machine,
			input,
			startMs,
			principal: undefined,
			cause: undefined,
			actions: [],
			transactions: [],
		};
		run.transactions.push({
			service,
			database,
			machine,
			run,
			isSnapshot: false,
			site: undefined,
			statements: [],
			actions: [],
			get committedMs() {
				// A batch that runs again gets another list.
				return batch.statements === statements ? batch.committedMs : undefined;
			},
		});
		this.#runs.add(run);
		if (emitter !== undefined) {
			emitter.projected ??= [];
			emitter.projected.push(run);
		}
		return run;
	}
}
