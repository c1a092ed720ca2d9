import { FlotillaError, type RetryPolicy, type Schema, type StreamingStep } from 'flotilla';
import { fromStored, toStored } from './stored-form.ts';

/** How a step is retried. */
export interface RetryOptions {
	/** As for `s.step`. */
	readonly retry?: RetryPolicy;
	/** The time for one attempt: 1 ms to 24 hours. Default: 5 minutes. */
	readonly timeoutMs?: number;
}

/** The part of a saga's handle that runs steps. */
export interface Steps<Piece> {
	step(
		name: string,
		run: (step: StreamingStep<Piece>) => unknown,
		options: RetryOptions & { readonly output: Schema; readonly commitAtOnce: boolean },
	): Promise<unknown>;
}

/** Without an `output`, any edit of the saga's code would strand the sagas in flight. */
const output: Schema = {
	'~standard': { version: 1, vendor: 'flotilla', validate: (value) => ({ value }) },
};

/** Runs a step whose result may have dates, bytes and URLs. The first run gets the same copy of it as a replay. */
export async function journaledStep<T, Piece>(
	s: Steps<Piece>,
	{ name, ...options }: RetryOptions & { readonly name: string },
	run: (step: StreamingStep<Piece>) => PromiseLike<T>,
): Promise<T> {
	const stored = async (step: StreamingStep<Piece>): Promise<unknown> => {
		const result = await run(step);
		try {
			return toStored(result);
		} catch (cause) {
			throw finalError(
				'FLOTILLA_OUTPUT_INVALID',
				`The result of '${name}' cannot be stored`,
				cause,
			);
		}
	};
	return fromStored(await s.step(name, stored, { ...options, output, commitAtOnce: true })) as T;
}

/** Makes the saga wait for an operator at once, because each retry would fail alike. */
export function finalError(
	code: FlotillaError['code'],
	subject: string,
	cause: unknown,
): FlotillaError {
	const details = { mustNotRepeat: true };
	return new FlotillaError(code, `${subject}: ${String(cause)}`, { cause, details });
}

/** @throws {TypeError} A misspelt option would leave its default in effect. */
export function checkOptions(subject: string, options: object, known: readonly string[]): void {
	const unknown = Object.keys(options).find((name) => !known.includes(name));
	if (unknown !== undefined)
		throw new TypeError(`${subject} has no option \`${unknown}\`, only ${known.join(', ')}.`);
}
