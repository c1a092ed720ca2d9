import { AsyncLocalStorage } from 'node:async_hooks';
import type { AtomicCalls, Branch } from '../../call/atomic-calls.ts';
import { isRetried } from '../../call/retry.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import { isDeclaredError } from '../../contract/declared-error.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import {
	mayJoin,
	participantsToNotify,
	type Vote,
	type Votes,
	verdictOf,
	withVote,
} from './protocol.ts';

const runs = new AsyncLocalStorage<AtomicRun>();

/** The commands of one run of `atomic`, and their votes. */
export class AtomicRun implements AtomicCalls {
	readonly branch: Branch;
	#votes: Votes = {};
	readonly #inFlight = new Set<Promise<void>>();
	/** The first error after which the transaction must abort, and the address of its command. */
	#failure: { readonly address: string; readonly error: unknown } | undefined;
	#hasEnded = false;

	constructor(branch: Branch) {
		this.branch = branch;
	}

	/** The services that may have prepared changes. */
	get participants(): readonly string[] {
		return participantsToNotify(this.#votes);
	}

	get isInside(): boolean {
		return runs.getStore() === this;
	}

	async ask(
		operation: Operation,
		idempotencyKey: string | undefined,
		call: () => Promise<unknown>,
	): Promise<unknown> {
		if (this.#hasEnded) {
			const message = `${operation.address} was not called: the \`atomic\` that calls it has already ended.`;
			throw new FlotillaError('FLOTILLA_ATOMIC_CALL', message);
		}
		const rejection = rejectionOf(this.#votes, operation, idempotencyKey);
		const { service } = operation;
		if (rejection !== undefined) {
			this.#doom(operation, 'unknown', rejection);
			throw rejection;
		}
		this.#vote(service, 'asked');
		const outcome = call();
		const voted = outcome.then(
			() => this.#vote(service, 'prepared'),
			(error: unknown) => {
				if (isDeclaredError(error)) this.#vote(service, 'rejected');
				else this.#doom(operation, hadNoEffect(error) ? 'failed' : 'unknown', error);
			},
		);
		this.#inFlight.add(voted);
		void voted.then(() => this.#inFlight.delete(voted));
		return outcome;
	}

	/** Runs `work`, and waits for all commands that it has called. Rejects if the transaction must abort. */
	async collect<T>(work: () => Promise<T> | T): Promise<T> {
		try {
			const result = await runs.run(this, work);
			await this.#allVoted();
			if (verdictOf(this.#votes) === 'abort') throw this.#failure?.error;
			return result;
		} catch (error) {
			const failure = this.#failure;
			if (failure === undefined || failure.error !== error) throw error;
			throw abortedBy(failure.address, error);
		} finally {
			this.#hasEnded = true;
			await this.#allVoted();
		}
	}

	async #allVoted(): Promise<void> {
		while (this.#inFlight.size > 0) await Promise.all(this.#inFlight);
	}

	#vote(service: string, vote: Vote): void {
		this.#votes = withVote(this.#votes, service, vote);
	}

	#doom({ service, address }: Operation, vote: 'failed' | 'unknown', error: unknown): void {
		this.#failure ??= { address, error };
		this.#vote(service, vote);
	}
}

function hadNoEffect(error: unknown): boolean {
	return isFlotillaError(error) && error.effect === 'none';
}

/** A command that may have prepared its changes is not repeated. The caller repeats the whole transaction instead. */
function abortedBy(address: string, error: unknown): unknown {
	if (!isFlotillaError(error) || !isRetried(error.code) || error.effect === 'none') return error;
	const message = `The transaction was aborted, because ${address} ended with ${error.code}.`;
	return new FlotillaError('FLOTILLA_ATOMIC_ABORTED', message, { cause: error });
}

function rejectionOf(
	votes: Votes,
	{ address, service, idempotent }: Operation,
	idempotencyKey: string | undefined,
): FlotillaError | undefined {
	const reject = (reason: string): FlotillaError =>
		new FlotillaError(
			'FLOTILLA_ATOMIC_CALL',
			`${address} was not called within \`atomic\`: ${reason}.`,
		);
	if (idempotent) return reject('it is `idempotent`, so its changes could not be undone');
	if (idempotencyKey !== undefined) {
		return reject('it has its own idempotency key, under which it may have taken effect before');
	}
	return mayJoin(votes, service) ? undefined : reject(`another command of '${service}' takes part`);
}
