// A call of a resource is a request to the machine of its double, so it meets the faults and the recording of `fetch`.

import { parse, stringify } from 'devalue';
import { isFlotillaError } from 'flotilla';
import type { Resource } from 'flotilla/feature';
import { replacedResource } from 'flotilla/internal';
import { reportEscape } from '../globals/escape.ts';
import { connectionReset } from '../globals/http/fetch.ts';
import { messageOf } from '../kernel/assertions.ts';
import { runningProcess, type SimulatedProcess } from '../kernel/kernel.ts';
import { resourceOrigin, type WebDoubles } from './web-doubles.ts';

/** The status of a method that has thrown. A handler may pass that on, as after any failure of a server. */
const THROWN = 500;

/** Errors that show a bug in the double itself. They fail the run. */
const MISTAKES: readonly unknown[] = [
	'AssertionError',
	'TypeError',
	'RangeError',
	'ReferenceError',
];

/** Returns the form of a resource that processes get. It opens nothing. */
export function simulatedResource(real: Resource): Resource {
	return replacedResource(real, async (method, args) => {
		const response = await fetch(`${resourceOrigin(real.name)}/${encodeURIComponent(method)}`, {
			// The check of repeated effects looks at POST.
			method: real.idempotent.includes(method) ? 'PUT' : 'POST',
			body: encodedArguments(`${real.name}.${method}`, args),
		}).catch((error) => {
			throw isFlotillaError(error) ? error : connectionReset(error);
		});
		const text = await response.text();
		if (response.ok) return decoded(text);
		// An aimed fault responds for a proxy, which a socket sees as a broken connection.
		throw response.status === THROWN ? decoded(text) : connectionReset(new Error(text));
	});
}

/** @param double A result of `resourceDouble()` of `flotilla/testing`. */
export function addResourceDouble(doubles: WebDoubles, double: Resource): void {
	doubles.add(resourceOrigin(double.name), async (request) => {
		const method = decodeURIComponent(new URL(request.url).pathname.slice(1));
		const args = decoded(await request.text()) as readonly unknown[];
		const [status, value] = await Promise.resolve(double['~double']?.(method, args)).then(
			(result) => [200, result] as const,
			(error) => {
				const isIncomplete = isFlotillaError(error, 'FLOTILLA_DOUBLE_INCOMPLETE');
				if (isIncomplete || MISTAKES.includes(error?.name)) throw error;
				return [THROWN, error] as const;
			},
		);
		try {
			return new Response(encoded(value), { status });
		} catch (error) {
			const message = `The double of '${double.name}.${method}' must return data: ${messageOf(error)}.`;
			throw new TypeError(message);
		}
	});
}

function encodedArguments(name: string, args: readonly unknown[]): string {
	try {
		return encoded(args);
	} catch (error) {
		const remedy = `Only data reaches a double: ${messageOf(error)}. Let \`open\` return methods that take no functions, streams or instances of classes.`;
		throw reportEscape(runningProcess() as SimulatedProcess, `the resource ${name}`, remedy);
	}
}

/** Bytes are copied alone, because the rest of their buffer differs from run to run. An error leaves its stack behind. */
function encoded(value: unknown): string {
	return stringify(value, {
		Buffer: (one) => Buffer.isBuffer(one) && [one.toString('base64')],
		Bytes: (one) => one instanceof Uint8Array && [Buffer.from(one).toString('base64')],
		Error: (one) => one instanceof Error && { ...one, name: one.name, message: one.message },
	});
}

function decoded(text: string): unknown {
	return parse(text, {
		Buffer: ([base64]) => Buffer.from(base64, 'base64'),
		Bytes: ([base64]) => new Uint8Array(Buffer.from(base64, 'base64')),
		Error: (fields) => Object.assign(new Error(fields.message), fields),
	});
}
