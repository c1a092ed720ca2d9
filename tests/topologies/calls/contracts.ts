import { contract, error, stream } from 'flotilla';
import { z } from 'zod';

/** A service with an operation of each kind. */
export const Callee = contract('callee', {
	version: 1,
	queries: {
		echo: {
			input: z.object({ text: z.string(), when: z.iso.datetime().optional() }),
			output: z.object({ text: z.string() }),
		},
		/** A schema whose input and output differ. */
		day: {
			input: z.object({ date: z.codec(z.iso.date(), z.date(), isoDate()) }),
			output: z.object({ next: z.codec(z.iso.date(), z.date(), isoDate()) }),
		},
		reject: {
			input: z.object({ reason: z.string() }),
			output: z.object({}),
			errors: { rejected: error(z.object({ reason: z.string() }), { status: 409 }) },
		},
		fail: { output: z.object({}) },
		slow: {
			input: z.object({ forMs: z.int() }),
			output: z.object({ remainingMs: z.number() }),
			timeoutMs: 60_000,
		},
		who: {
			output: z.object({ subject: z.string(), scopes: z.array(z.string()), peer: z.string() }),
		},
		count: { input: z.object({ to: z.int() }), output: stream(z.object({ number: z.int() })) },
		countAndFail: { output: stream(z.object({ number: z.int() })) },
		/** The number of readers that stopped reading `count` before its end. */
		left: { output: z.object({ readers: z.int() }) },
		entries: {
			input: z.object({ key: z.string() }),
			output: z.object({ values: z.array(z.int()) }),
		},
	},
	commands: {
		add: {
			input: z.object({ key: z.string(), value: z.int() }),
			output: z.object({ entries: z.int() }),
			errors: { negative: z.object({ value: z.int() }) },
		},
	},
	events: {
		added: { data: z.object({ key: z.string(), value: z.int() }), key: 'key' },
	},
});

/** A service that calls the other one and subscribes to its events. */
export const Front = contract('front', {
	version: 1,
	queries: {
		ask: {
			output: z.object({ subject: z.string(), scopes: z.array(z.string()), peer: z.string() }),
		},
		askRejected: {
			input: z.object({ reason: z.string() }),
			output: z.object({ said: z.string() }),
		},
		askSlow: {
			input: z.object({ forMs: z.int(), timeoutMs: z.int() }),
			output: z.object({ code: z.string() }),
		},
		seen: {
			input: z.object({ key: z.string() }),
			output: z.object({ values: z.array(z.int()) }),
		},
	},
	commands: {
		/** Sends the other one a job for each value. */
		addLater: {
			input: z.object({ key: z.string(), values: z.array(z.int()), delayMs: z.int() }),
		},
		/**
		 * A saga that adds values to the other one, then waits for the signal to end. Where a value is negative,
		 * it adds `100 + value` for each value that it had added.
		 */
		addAll: {
			input: z.object({ key: z.string(), values: z.array(z.int()) }),
			output: z.object({ entries: z.array(z.int()), word: z.string() }),
			errors: { rejected: z.object({ value: z.int() }) },
			timeoutMs: 60_000,
		},
		/** Signals the saga of this key to end. */
		endAll: {
			input: z.object({ key: z.string(), word: z.string() }),
			errors: { notYet: z.object({ key: z.string() }) },
		},
	},
});

function isoDate() {
	return {
		decode: (text: string) => new Date(`${text}T00:00:00Z`),
		encode: (date: Date) => date.toISOString().slice(0, 10),
	};
}
