import { errorTable, isFlotillaError } from 'flotilla';
import { withCauses } from 'flotilla/internal';
import { messageOf } from '../kernel/assertions.ts';
import type { Kernel, SimulatedProcess } from '../kernel/kernel.ts';
import { describeError } from '../modules/import-failure.ts';

/** An undeclared error of a handler that nothing explains. */
export interface Crash {
	/** The handler and the kind of its error: the same for every seed. */
	readonly name: string;
	readonly message: string;
}

export interface CrashDetectorParts {
	readonly kernel: Kernel;
	/** See `SimulateOptions.expectedErrors`. */
	readonly expected: readonly (string | RegExp)[];
	/** Whether the scenario or a change of versions has disturbed the fleet, apart from the faults of the run. */
	readonly isDisturbed: () => boolean;
}

/** The statuses of errors that every call may have: the callee is unavailable or busy, or the caller has left. */
const unavailable: ReadonlySet<number> = new Set([429, 499, 502, 503, 504]);

/** Other errors that only certain faults cause, with the names of those. */
const causedBy: Readonly<Record<string, RegExp>> = {
	// The successor of a twin takes its disk.
	FLOTILLA_DISK_FAILED: /^disk\.|^process\.twin$/,
	FLOTILLA_DATABASE_CORRUPT: /^disk\./,
	FLOTILLA_IDEMPOTENCY_KEY_EXPIRED: /^clock\./,
};

/** The errors with which the language reports a mistake in the code. */
const mistakes: ReadonlySet<unknown> = new Set(['TypeError', 'RangeError', 'ReferenceError']);

/**
 * Decides whether an undeclared error of a handler is a crash. A fault explains only an error that leads back to it,
 * never one that merely happens while faults are on.
 */
export class CrashDetector {
	readonly #parts: CrashDetectorParts;
	/** Errors with an explanation. It also holds for the errors that they cause. */
	readonly #explained = new WeakSet<object>();
	/** The virtual time at which a request of each process last failed at a double. */
	readonly #failedAtMs = new WeakMap<SimulatedProcess, number>();

	constructor(parts: CrashDetectorParts) {
		this.#parts = parts;
	}

	/** Notes the failure of a `fetch`: an error, or a status that asks for a retry. */
	async watched(process: SimulatedProcess, fetching: Promise<Response>): Promise<Response> {
		const { kernel } = this.#parts;
		try {
			const response = await fetching;
			if (response.status >= 500 || response.status === 429) {
				this.#failedAtMs.set(process, kernel.nowMs);
			}
			return response;
		} catch (error) {
			this.#failedAtMs.set(process, kernel.nowMs);
			this.explain(error);
			throw error;
		}
	}

	/**
	 * @param handler Such as `orders@1/place` or `mailer on orders@1/placed`.
	 * @param hasFailedRequest Whether this run of it is known to have sent one, however long ago.
	 */
	crashIn(
		process: SimulatedProcess,
		handler: string,
		error: unknown,
		hasFailedRequest: () => boolean,
	): Crash | undefined {
		if (!process.alive || hasStatus(error, unavailable)) return undefined;
		// Node's functions wrap the reason of an aborted signal, such as the deadline of the call.
		if (kindOf(error) === 'ABORT_ERR' && hasStatus((error as Error).cause, unavailable))
			return undefined;
		// The handler did not throw this: the platform reports that its process ended.
		if (isFlotillaError(error, 'FLOTILLA_WORK_CRASHED')) return undefined;
		// It is the mistake of the caller, which gets the same object if it runs in this process.
		if (
			isFlotillaError(error, 'FLOTILLA_NONDETERMINISTIC_RETRY') &&
			error.details.called === handler
		)
			return undefined;
		const causes = causesOf(error);
		const [line = ''] = messageOf(error).split('\n', 1);
		const { nowMs } = this.#parts.kernel;
		const isExplained =
			causes.some((cause) => this.#explains(cause, handler)) ||
			(isDeliberate(error) && (this.#failedAtMs.get(process) === nowMs || hasFailedRequest())) ||
			this.#isExpected(`${handler} threw ${line}`);
		if (isExplained) {
			this.explain(error);
			return undefined;
		}
		const described = causes.map(describeError);
		const text = described.map((cause) => cause.text).join('\nCaused by: ');
		return {
			name: `${handler} threw ${shortNameOf(error)}`,
			message: `${handler} failed on ${process.machine}: ${text}${described[0]?.frames}`,
		};
	}

	/** Excuses the errors that have this one as a cause. */
	explain(error: unknown): void {
		if (typeof error === 'object' && error !== null) this.#explained.add(error);
	}

	#explains(cause: unknown, handler: string): boolean {
		const { kernel, isDisturbed } = this.#parts;
		const { records } = kernel.faults;
		if (this.#explained.has(cause as object)) return true;
		if (!isFlotillaError(cause)) return false;
		if (hasStatus(cause, unavailable) || cause.code === 'FLOTILLA_EXTERNAL_IN_DOUBT')
			return records.length > 0 || isDisturbed();
		// The reader waits for its own update, as it should.
		if (cause.code === 'FLOTILLA_EVENT_UNREADABLE' && cause.details.isNewer === true) return true;
		const names = causedBy[cause.code];
		if (names !== undefined) return records.some(({ fault }) => names.test(fault));
		// The failure of a called operation was checked where it happened.
		const { operation } = cause.details;
		const isOwn = operation === undefined || handler.split(' ')[0] === operation;
		return !isOwn && errorTable[cause.code]?.status === 500;
	}

	#isExpected(text: string): boolean {
		return this.#parts.expected.some((pattern) =>
			typeof pattern === 'string' ? text.includes(pattern) : text.search(pattern) >= 0,
		);
	}
}

/** Whether a handler may have thrown an error on purpose, because a double has failed. */
function isDeliberate(error: unknown): boolean {
	return !isFlotillaError(error) && !mistakes.has(kindOf(error));
}

function hasStatus(error: unknown, statuses: ReadonlySet<number>): boolean {
	return isFlotillaError(error) && statuses.has(errorTable[error.code]?.status);
}

/** An error and its causes, including those that `Promise.any` has gathered. */
function causesOf(error: unknown): readonly unknown[] {
	return withCauses(error).flatMap((cause) => {
		const { errors } = (cause ?? {}) as Partial<AggregateError>;
		return Array.isArray(errors) ? [cause, ...errors.flatMap(withCauses)] : [cause];
	});
}

/** The code or the class of an error. Its message may differ from seed to seed. */
function kindOf(error: unknown): string {
	const { code, name } = (error ?? {}) as { readonly code?: unknown; readonly name?: unknown };
	return [code, name].find((one) => typeof one === 'string') ?? 'a value that is no error';
}

/** The errors of query libraries have the `name` of their base class, and Drizzle wraps the one that says what has happened. */
function shortNameOf(error: unknown): string {
	const kind = kindOf(error);
	const className = (error as object | undefined)?.constructor?.name;
	if (kind !== 'Error' || !className || className === 'Error' || className === 'Object')
		return kind;
	return withCauses(error).find((cause) => isFlotillaError(cause))?.code ?? className;
}
