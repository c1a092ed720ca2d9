import type { Branch } from '../../call/atomic-calls.ts';
import { within } from '../../call/sleep.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { PreparedTransaction } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import { InFlight } from '../../host/in-flight.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { Peers } from '../../transport/discovery/peers.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { InDoubt } from './in-doubt.ts';
import { commitLimits } from './limits.ts';
import { coordinatorOf, type OutcomeQuestion } from './messages.ts';
import type { Outcome } from './protocol.ts';

export interface ParticipantParts {
	/** The name of the service. */
	readonly service: string;
	readonly unit: UnitOfWork;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly peers: Peers;
}

/** The name of the handler that returns an outcome to a participant that asks. */
export const questionHandler = 'transaction-question';

/** The name of the handler that says whether its instance works on a transaction. Unlike a question, it aborts nothing. */
export const probeHandler = 'transaction-probe';

/** Ends the prepared transactions of one service: when their coordinator sends the outcome, or by asking for it. */
export class Participant {
	readonly #parts: ParticipantParts;
	readonly #doubts = new InDoubt();
	/** Announces the events and jobs of the transactions that were prepared in this process. */
	readonly #committed = new InFlight<string, () => void>();
	readonly #task: BackgroundTask;

	constructor(parts: ParticipantParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({ clock: parts.host.clock, run: () => this.#recover() });
		parts.unit.hooks.add({ prepared: (branch, committed) => this.#prepared(branch, committed) });
		parts.telemetry.metrics.observe(() => this.#measure());
	}

	/** Looks for transactions that ended processes have left. */
	start(): Promise<void> {
		this.#task.start(Infinity);
		return this.#task.runNow();
	}

	close(): void {
		this.#task.stop();
	}

	/** Ends a transaction. It may have ended before. */
	async end(transaction: string, outcome: Outcome): Promise<void> {
		const { database } = this.#parts.unit;
		await database.decide(transaction, outcome);
		this.#doubts.ended(transaction);
		const committed = this.#committed.get(transaction);
		if (outcome === 'commit' && committed === undefined) {
			this.#parts.unit.hooks.changed();
			database.notify('');
		}
		if (outcome === 'abort') this.#committed.delete(transaction);
		this.#announce(transaction);
	}

	/** The transactions that wait for their outcome. */
	list(): Promise<readonly PreparedTransaction[]> {
		return this.#parts.unit.database.prepared();
	}

	/** Asks the coordinator for the outcome: a certain instance, or any. */
	async ask(transaction: string, instance?: string): Promise<Outcome | 'undecided'> {
		const to = { service: coordinatorOf(transaction), ...(instance && { instance }) };
		const question: OutcomeQuestion = { transaction };
		const outcome = await this.#parts.peers.request(to, questionHandler, JSON.stringify(question));
		return new TextDecoder().decode(outcome) as Outcome | 'undecided';
	}

	#prepared({ transaction, instance }: Branch, committed: () => void): void {
		this.#doubts.prepared(transaction, instance, this.#nowMs);
		this.#committed.set(transaction, committed);
		this.#schedule();
	}

	/** Also called when another process has ended a transaction, in a way that this one does not know. */
	#announce(transaction: string): void {
		this.#committed.get(transaction)?.();
		this.#committed.delete(transaction);
	}

	get #nowMs(): number {
		return this.#parts.host.clock.monotonicMs();
	}

	#measure(): void {
		const { service, telemetry } = this.#parts;
		const gauge = (name: string, help: string) =>
			telemetry.metrics.gauge(name, help, { 'rpc.service': service });
		const count = gauge(
			'flotilla.transactions.in_doubt',
			'Prepared transactions that wait for their outcome.',
		);
		const age = gauge(
			'flotilla.transactions.in_doubt_oldest_age[s]',
			'How long the oldest prepared transaction has waited in this process.',
		);
		const agesMs = this.#doubts.agesMs(this.#nowMs);
		count.value = agesMs.length;
		age.value = Math.max(0, ...agesMs) / 1_000;
	}

	#schedule(): void {
		if (!this.#doubts.isEmpty) this.#task.wakeIn(this.#doubts.nextDueInMs(this.#nowMs));
		// In an embedded database, no other process can leave a transaction.
		else if (this.#parts.unit.database.kind !== 'embedded')
			this.#task.wakeIn(commitLimits.recoveryIntervalMs);
	}

	async #recover(): Promise<void> {
		const { service, telemetry } = this.#parts;
		try {
			const readAtMs = this.#nowMs;
			const prepared = await this.list();
			const ids = prepared.map(({ id }) => id);
			for (const ended of this.#doubts.found(ids, readAtMs)) this.#announce(ended);
		} catch (error) {
			telemetry.log('warn', 'prepared transactions could not be read', {
				service,
				error: String(error),
			});
		}
		const nowMs = this.#nowMs;
		for (const transaction of this.#doubts.overdue(nowMs)) {
			const message = 'a transaction is in doubt: its coordinator does not report the outcome';
			telemetry.log('warn', message, {
				service,
				transaction,
				coordinator: coordinatorOf(transaction),
			});
		}
		for (const { transaction, instance } of this.#doubts.due(nowMs)) {
			void this.#resolve(transaction, instance);
		}
		this.#schedule();
	}

	async #resolve(transaction: string, instance: string | undefined): Promise<void> {
		let isGone = true;
		try {
			const isOwn = this.#committed.has(transaction);
			const isRunning = !isOwn && (await this.#isRunning(transaction));
			const outcome = isRunning ? 'undecided' : await this.ask(transaction, instance);
			isGone = false;
			if (outcome !== 'undecided') {
				await this.end(transaction, outcome);
				this.#parts.host.onState?.(isOwn ? 'atomic.asked' : 'atomic.inherited');
			}
		} catch {
			// The next question comes soon, for as long as it takes.
		}
		this.#doubts.unresolved(transaction, this.#nowMs, isGone);
	}

	/**
	 * Whether some instance says in time that it coordinates a transaction. Only the process that has prepared it knows which
	 * one does, and a question to any other would abort it.
	 */
	async #isRunning(transaction: string): Promise<boolean> {
		const { peers, host } = this.#parts;
		const question = JSON.stringify({ transaction } satisfies OutcomeQuestion);
		let isRunning = false;
		const probes = peers.requestAll(coordinatorOf(transaction), probeHandler, question);
		const replies = probes.map(async (probe) => {
			if (new TextDecoder().decode(await probe) === 'running') isRunning = true;
		});
		await within(host.clock, commitLimits.probeWaitMs, Promise.allSettled(replies));
		return isRunning;
	}
}
