import type { CallContext } from '../../call/call-context.ts';
import { within } from '../../call/sleep.ts';
import { uuidV7 } from '../../context/identifiers.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Database } from '../../host/database.ts';
import type { Host } from '../../host/host.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';
import type { Peers } from '../../transport/discovery/peers.ts';
import type { CommandRunner } from '../../work/command.ts';
import { checkMayBegin } from '../../work/command-rules.ts';
import { AtomicRun } from './atomic-run.ts';
import {
	type Decision,
	decideCommit,
	findOutcome,
	forgetCommit,
	listCommits,
	recover,
} from './decisions.ts';
import { commitLimits } from './limits.ts';
import type { OutcomeMessage } from './messages.ts';
import { type Outcome, outcomeFor } from './protocol.ts';

export interface CoordinatorParts {
	/** The name of the service. */
	readonly service: string;
	readonly database: Database;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly peers: Peers;
}

/** The name of the handler by which participants learn an outcome. */
export const outcomeHandler = 'transaction-outcome';

/** Runs the `atomic` transactions of one service: collects the votes, decides, and notifies the participants. */
export class Coordinator {
	readonly #parts: CoordinatorParts;
	/** The transactions that this process works on. */
	readonly #inFlight = new Set<string>();
	readonly #task: BackgroundTask;

	constructor(parts: CoordinatorParts) {
		this.#parts = parts;
		this.#task = new BackgroundTask({
			clock: parts.host.clock,
			intervalMs: commitLimits.recoveryIntervalMs,
			run: () => this.#notifyRemaining(),
			onError: (error) => {
				const fields = { service: parts.service, error: String(error) };
				parts.telemetry.log('warn', 'the decisions about transactions could not be read', fields);
			},
		});
	}

	/** Starts to poll for commits that a crashed process has left. */
	start(): void {
		this.#task.start(commitLimits.recoveryIntervalMs);
	}

	close(): void {
		this.#task.stop();
	}

	/** Implements `atomic` of the environment. */
	async atomic<T>(
		call: CallContext,
		commands: CommandRunner,
		work: () => Promise<T> | T,
	): Promise<T> {
		const command = checkMayBegin(call);
		const { service, host, peers } = this.#parts;
		const transaction = `${service}/${uuidV7(host.clock, host.random)}`;
		const run = new AtomicRun({ transaction, instance: peers.instance });
		const effectsBefore = command.externalEffects;
		command.collect(run);
		this.#inFlight.add(transaction);
		host.onState?.('atomic.started');
		let outcome: Outcome | undefined = 'abort';
		try {
			const result = await run.collect(work);
			command.on('collected');
			outcome = undefined;
			const { participants } = run;
			await this.#decide(call, commands, { transaction, participants }, result);
			outcome = 'commit';
			return result;
		} catch (error) {
			outcome ??= await this.#outcomeAfter(transaction, error);
			if (outcome === 'abort') command.externalEffects = effectsBefore;
			throw error;
		} finally {
			command.on('collected');
			this.#inFlight.delete(transaction);
			if (outcome !== undefined) await this.#notifySoon(transaction, run.participants, outcome);
		}
	}

	/** Whether this process works on a transaction. */
	isRunning(transaction: string): boolean {
		return this.#inFlight.has(transaction);
	}

	/** Responds to a participant that asks for the outcome. */
	async outcomeOf(transaction: string): Promise<Outcome | 'undecided'> {
		const { database, host } = this.#parts;
		const stored = await database.snapshot(
			(session) => findOutcome(session, transaction),
			'read-committed',
		);
		const outcome = outcomeFor({ stored, isInFlight: this.#inFlight.has(transaction) });
		if (outcome !== 'recover') return outcome;
		host.onState?.('atomic.recovered');
		return recover(database, transaction, host.clock.wallMs());
	}

	/** Commits the decision together with the result of the command. */
	async #decide<T>(
		call: CallContext,
		commands: CommandRunner,
		decision: Decision,
		result: T,
	): Promise<void> {
		const { clock, onState } = this.#parts.host;
		const decide = async (t: Parameters<typeof decideCommit>[0]): Promise<T> => {
			if (await decideCommit(t, decision, clock.wallMs())) return result;
			onState?.('atomic.overruled');
			const message = `${call.operation.address} was aborted: a participant did not hear from it for too long.`;
			throw new FlotillaError('FLOTILLA_ATOMIC_ABORTED', message);
		};
		// It writes only tables of the platform, so it need not wait for a prepared transaction of this service.
		await commands.transaction(call, decide, { isolation: 'read-committed' });
	}

	/** Finds out what became of a decision that failed; `undefined` while that cannot be read from the database. */
	async #outcomeAfter(transaction: string, error: unknown): Promise<Outcome | undefined> {
		if (isFlotillaError(error) && error.effect === 'none') return 'abort';
		const { database, host } = this.#parts;
		host.onState?.('atomic.decision-unknown');
		return recover(database, transaction, host.clock.wallMs()).catch(() => undefined);
	}

	/** Notifies the participants. Waits for them, but not for long: the outcome is certain. */
	async #notifySoon(
		transaction: string,
		participants: readonly string[],
		outcome: Outcome,
	): Promise<void> {
		const { clock, faults } = this.#parts.host;
		if (faults?.strikes('point.outcome-unsent') === true) return;
		await within(
			clock,
			commitLimits.visibilityWaitMs,
			this.#notify(transaction, participants, outcome),
		);
	}

	/** Notifies all participants once. A commit is forgotten when all of them know it. Never rejects. */
	async #notify(
		transaction: string,
		participants: readonly string[],
		outcome: Outcome,
	): Promise<void> {
		const { database, peers } = this.#parts;
		try {
			await Promise.all(
				participants.map((participant) => {
					const message: OutcomeMessage = { transaction, participant, outcome };
					return peers.request({ service: participant }, outcomeHandler, JSON.stringify(message));
				}),
			);
			if (outcome === 'commit') await forgetCommit(database, transaction);
		} catch {
			// The participants that do not know it will ask, and a commit is resent.
		}
	}

	/** Resends commits that not all participants have confirmed. */
	async #notifyRemaining(): Promise<void> {
		const left = await this.#parts.database.snapshot(listCommits, 'read-committed');
		for (const { transaction, participants } of left) {
			if (this.#inFlight.has(transaction)) continue;
			this.#parts.host.onState?.('atomic.commit-resent');
			await this.#notify(transaction, participants, 'commit');
		}
	}
}
