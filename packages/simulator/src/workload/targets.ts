import type { App, Contract } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { rejectUnknownOptions } from 'flotilla/internal';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { asUploaded } from './inputs/files.ts';
import type { Schema } from './inputs/literals.ts';
import { isPrincipal } from './script/script.ts';

/** An operation that a workload calls. */
export interface Target {
	readonly contract: Contract;
	readonly operation: Operation;
	readonly examples: readonly object[];
}

const CALLS_MAX = 10_000;

/** `orders.place` */
export function shortNameOf({ service, name }: Operation): string {
	return `${service}.${name}`;
}

/**
 * Chooses the operations that callers from outside can reach. A direct call of an internal command, such as a step of a
 * saga, would break rules that the app keeps.
 *
 * @throws {TypeError} An option is invalid, or nothing is left to call.
 */
export function targetsOf({ services }: App, options: WorkloadOptions): readonly Target[] {
	const { examples = {}, exclude = [], include = [] } = options;
	const all = services.flatMap(({ contract }) =>
		[...contract.operations.values()].map((operation) => {
			return { contract, operation, examples: examples[shortNameOf(operation)] ?? [] };
		}),
	);
	checkOptions(options, all);
	const hasAuth = all.some(({ operation }) => operation.auth !== undefined);
	const targets = all.filter(({ operation }) => {
		const isInternal = hasAuth && operation.kind === 'command' && operation.auth === undefined;
		const name = shortNameOf(operation);
		return !exclude.includes(name) && (!isInternal || include.includes(name));
	});
	if (targets.length > 0) return targets;
	throw new TypeError('The workload has no operation to call.');
}

function checkOptions(options: WorkloadOptions, all: readonly Target[]): void {
	const { examples = {}, exclude = [], include = [], principals, calls = 1 } = options;
	rejectUnknownOptions('runWorkload', options, {
		examples: true,
		exclude: true,
		include: true,
		principals: true,
		calls: true,
	});
	for (const [name, value] of Object.entries({ exclude, include, principals: principals ?? [] })) {
		if (!Array.isArray(value)) throw new TypeError(`'${name}' is not a list.`);
	}
	const known = all.map(({ operation }) => shortNameOf(operation));
	const unknown = [...Object.keys(examples), ...exclude, ...include].find(
		(one) => !known.includes(one),
	);
	if (unknown !== undefined) {
		throw new TypeError(`The app has no operation '${unknown}'. There are: ${known.join(', ')}.`);
	}
	const [notListed] = Object.entries(examples).find(([, inputs]) => !Array.isArray(inputs)) ?? [];
	if (notListed !== undefined)
		throw new TypeError(`The examples of '${notListed}' are not a list.`);
	for (const target of all) checkExamples(target);
	if (principals?.length === 0) throw new TypeError("'principals' is empty.");
	if (principals?.some((one) => !isPrincipal(one) || one.subject === ''))
		throw new TypeError("Each of 'principals' needs a subject, an issuer and a list of scopes.");
	if (Number.isInteger(calls) && calls >= 1 && calls <= CALLS_MAX) return;
	throw new TypeError(`'calls' is ${calls}, not a whole number from 1 to ${CALLS_MAX}.`);
}

/** An example with a misspelt or invalid field would have no effect. It may lack fields. */
function checkExamples({ operation, examples }: Target): void {
	const { properties, additionalProperties } = (operation.input?.json ?? {}) as Schema;
	const name = shortNameOf(operation);
	for (const example of examples) {
		const fields = Object.keys(example);
		const unknown = fields.find((field) => properties !== undefined && !(field in properties));
		if (unknown !== undefined && !additionalProperties)
			throw new TypeError(`The input of '${name}' has no field '${unknown}', but an example does.`);
		const checked = operation.input?.check(asUploaded(operation, example));
		const issues = checked instanceof Promise ? [] : (checked?.issues ?? []);
		const own = issues.find(({ path }) => fields.includes(path.split('/')[1] ?? ''));
		if (own !== undefined)
			throw new TypeError(
				`An example of '${name}' is invalid: ${own.path || 'the value'}: ${own.message}.`,
			);
	}
}

/** Says why an input is invalid. An asynchronous schema is left to the service. */
export function problemOf({ operation }: Target, input: unknown): string | undefined {
	const checked = operation.input?.check(asUploaded(operation, input));
	const [issue] = checked instanceof Promise ? [] : (checked?.issues ?? []);
	return issue && `${issue.path || 'the input'}: ${issue.message}`;
}
