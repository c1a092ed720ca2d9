import type { Decided, Rejection } from '@flotilla/protocols';
import { type Effect, FlotillaError } from '../../errors/flotilla-error.ts';
import { consensusLimits } from './limits.ts';

const reasons: Readonly<Record<Rejection['reason'], string>> = {
	'not-leader': 'is not the writer',
	busy: 'has too much undecided work, or hands its role over',
	'no-quorum': 'reaches no majority',
	'too-large': 'takes at most 4 MiB of changes at once',
	'invalid-change': 'cannot make this change',
};

interface Read extends PromiseWithResolvers<void> {
	index: number;
	readonly sinceMs: number;
}

/** The proposals and reads of this process that wait for their outcome, by id. */
export class Waiters {
	readonly #subject: string;
	readonly #proposals = new Map<string, PromiseWithResolvers<number>>();
	readonly #reads = new Map<string, Read>();

	/** @param subject Begins every error: `The member a of shop`. */
	constructor(subject: string) {
		this.#subject = subject;
	}

	proposal(id: string): Promise<number> {
		const waiter = Promise.withResolvers<number>();
		this.#proposals.set(id, waiter);
		return waiter.promise;
	}

	read(id: string, sinceMs: number): Promise<void> {
		const waiter = { ...Promise.withResolvers<void>(), index: Infinity, sinceMs };
		this.#reads.set(id, waiter);
		return waiter.promise;
	}

	decided({ id, data, position }: Decided): void {
		const waiter = take(this.#proposals, id);
		if (data !== undefined) waiter?.resolve(position.index);
		else waiter?.reject(this.error('made a change on a state that is out of date'));
	}

	rejected({ id, reason }: Rejection): void {
		const code = reason === 'too-large' ? 'FLOTILLA_BODY_TOO_LARGE' : 'FLOTILLA_UNAVAILABLE';
		const waiter = take(this.#proposals, id) ?? take(this.#reads, id);
		waiter?.reject(new FlotillaError(code, `${this.#subject} ${reasons[reason]}.`));
	}

	readable({ id, index }: { readonly id: string; readonly index: number }): void {
		const read = this.#reads.get(id);
		if (read !== undefined) read.index = index;
	}

	resolveReads(appliedIndex: number, nowMs: number): void {
		for (const [id, { index, sinceMs }] of this.#reads) {
			if (index <= appliedIndex) take(this.#reads, id)?.resolve();
			else if (nowMs - sinceMs >= consensusLimits.responseTimeoutMs) {
				take(this.#reads, id)?.reject(this.error('lags behind the others'));
			}
		}
	}

	/** The next leader may still decide the proposals. */
	deposed(): void {
		for (const { reject } of this.#proposals.values()) {
			reject(this.error('stopped leading while a change was being decided', 'unknown'));
		}
		this.#proposals.clear();
	}

	close(): void {
		this.deposed();
		for (const { reject } of this.#reads.values()) reject(this.error('has stopped'));
		this.#reads.clear();
	}

	error(predicate: string, effect: Effect = 'none'): FlotillaError {
		return new FlotillaError('FLOTILLA_UNAVAILABLE', `${this.#subject} ${predicate}.`, { effect });
	}
}

function take<T>(waiters: Map<string, T>, id: string): T | undefined {
	const waiter = waiters.get(id);
	waiters.delete(id);
	return waiter;
}
