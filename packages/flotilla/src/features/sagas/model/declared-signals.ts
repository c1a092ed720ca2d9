import type { ContractDefinition, SignalDefinition } from '../../../contract/definition.ts';
import { textProblem } from '../../../contract/json-value.ts';
import type { Schema } from '../../../contract/schema.ts';
import { nearest } from '../../../errors/nearest.ts';
import { sagaLimits } from '../limits.ts';
import { invalid } from './input-checks.ts';
import { validatedWhole } from './step-result.ts';

/** The `signals` of a contract; `undefined` allows any name. */
export type DeclaredSignals = ContractDefinition['signals'];

const noData: Schema = {
	'~standard': {
		version: 1,
		vendor: 'flotilla',
		validate: (value) => (value === null ? { value } : { issues: [{ message: 'takes no data' }] }),
	},
};

/**
 * Validates a signal that is about to be sent, and returns the name of its queue.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
 */
export function queueOfSent(
	signals: DeclaredSignals,
	{ name, data }: { readonly name: string; readonly data: unknown },
	subject: string,
): string {
	const declared = declaredSignal(signals, name, subject);
	if (declared === undefined) return name;
	const checked = validatedWhole(declared.data ?? noData, data);
	if ('problem' in checked) throw invalid(subject, checked.problem);
	if (declared.key === undefined) return name;
	return keyedQueue(name, Reflect.get(checked.value as object, declared.key), subject);
}

/**
 * Returns the queue from which a wait takes its signal, and the schema of the data.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
 */
export function awaitedSignal(
	signals: DeclaredSignals,
	given: { readonly name: string; readonly schema?: Schema | undefined; readonly key?: unknown },
): { readonly queue: string; readonly schema: Schema } {
	const { name, key } = given;
	const subject = `The wait for '${name}' did not begin`;
	const declared = declaredSignal(signals, name, subject);
	const schema = given.schema ?? (declared && (declared.data ?? noData));
	if (schema === undefined)
		throw invalid(subject, 'it needs a schema, or an entry in the `signals` of the contract');
	if ((declared?.key === undefined) !== (key === undefined))
		throw invalid(subject, '`s.wait` takes a `key` if and only if the signal declares one');
	return { queue: key === undefined ? name : keyedQueue(name, key, subject), schema };
}

function declaredSignal(
	signals: DeclaredSignals,
	name: string,
	subject: string,
): SignalDefinition | undefined {
	if (signals === undefined) return undefined;
	if (Object.hasOwn(signals, name)) return signals[name];
	const names = Object.keys(signals);
	const hint = names.length === 0 ? '' : `; the nearest is '${nearest(name, names)}'`;
	throw invalid(subject, `the contract declares no such signal${hint}`);
}

/** A declared name has no space, so two signals never share a queue. */
function keyedQueue(name: string, key: unknown, subject: string): string {
	const isValid =
		typeof key === 'string' &&
		key.length <= sagaLimits.signalKeyLength &&
		textProblem(key) === undefined;
	if (isValid) return `${name} ${key}`;
	throw invalid(
		subject,
		`its key must be text of at most ${sagaLimits.signalKeyLength} characters`,
	);
}
