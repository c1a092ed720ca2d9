import type { Schema } from '../../../contract/schema.ts';
import { errorText } from '../../../errors/error-text.ts';
import type { Entry } from '../model/journal.ts';
import { readResult, validatedWhole } from '../model/step-result.ts';
import { readValue } from '../model/stored-value.ts';
import type { Signal } from '../model/waits.ts';
import type { Attempt } from './attempt.ts';

/** Implements `s.wait`. */
export function waitForSignal(
	attempt: Attempt,
	name: string,
	schema: Schema,
	forMs: number,
): Promise<unknown> {
	const wait = { signals: [name], forMs, problemOf: (signal: Signal) => problemOf(schema, signal) };
	return attempt.wait(`wait ${name}`, wait, (entry) => dataOf(entry, schema));
}

/** Implements `s.waitForAny`. It is one wait, so the signals that it does not take stay queued. */
export function waitForAnySignal(
	attempt: Attempt,
	schemas: Readonly<Record<string, Schema>>,
	forMs: number,
): Promise<unknown> {
	const signals = Object.keys(schemas).sort();
	const wait = {
		signals,
		forMs,
		problemOf: (signal: Signal) => problemOf(schemas[signal.name] as Schema, signal),
		valueFor: ({ name, value }: Signal) => JSON.stringify({ name, value }),
	};
	return attempt.wait(`wait ${signals.join(' or ')}`, wait, (entry) => {
		const { name, value } = JSON.parse(entry.value);
		return { name, data: dataOf({ ...entry, value }, schemas[name]) };
	});
}

function dataOf(entry: Entry, schema: Schema | undefined): unknown {
	return readResult(entry, { schema, upcasters: [] });
}

/** A signal that makes its schema throw must not block the saga. Some libraries report that by a rejected promise. */
async function problemOf(schema: Schema, { value }: Signal): Promise<string | undefined> {
	try {
		await schema['~standard'].validate(readValue(value));
	} catch (error) {
		return errorText(error);
	}
	const checked = validatedWhole(schema, readValue(value));
	return 'problem' in checked ? checked.problem : undefined;
}
