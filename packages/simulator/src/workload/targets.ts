import type { App, Contract } from 'flotilla';
import { rejectUnknownOptions } from 'flotilla/engine';
import type { Operation } from 'flotilla/gateway';
import type { WorkloadOptions } from '../scenario/workload-options.ts';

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
	if (principals?.length === 0) throw new TypeError("'principals' is empty.");
	if (Number.isInteger(calls) && calls >= 1 && calls <= CALLS_MAX) return;
	throw new TypeError(`'calls' is ${calls}, not a whole number from 1 to ${CALLS_MAX}.`);
}
