import { textOf } from '../recording/recording.ts';
import type { Choices } from '../workload/choices.ts';
import { isScalar, type Scalar } from '../workload/entity.ts';
import { replaced } from '../workload/script/links.ts';
import { problemOf, shortNameOf, type Target } from '../workload/targets.ts';
import { type Draft, mayBeGenerated, scalarsOf } from './calls.ts';
import { isCall, type ReferenceCall, type ReferenceRequest } from './counterexample.ts';
import type { Entry } from './entry.ts';
import { fieldOf } from './facts.ts';
import type { Execution } from './reference-run.ts';
import { columnsOf, type RowChange } from './tables.ts';

/** The calls and the changed rows of some requests. */
export interface Subject {
	readonly calls: readonly ReferenceCall[];
	readonly changes: readonly RowChange[];
}

export function subjectOf(
	requests: readonly ReferenceRequest[],
	executions: readonly Execution[],
): Subject {
	const changes = executions.flatMap(({ steps }) => steps.flatMap((step) => step.changes));
	return { calls: requests.filter(isCall), changes };
}

/** How often a value of a call is replaced by one of the subject. */
const RELATED_SHARE = 0.7;
/** The share of a field's values that a column must have held, to count as a place where they are stored. */
const COVERAGE_MIN = 0.6;
const ATTEMPTS_FOR_EACH = 4;

/**
 * Makes calls about the rows that other calls have changed. It takes a call of the history, and replaces its values. A value suits
 * a field if both have been in the same column, so no name is read.
 */
export class RelatedCalls {
	readonly #choices: Choices;
	readonly #entries: readonly Entry[];
	/** All values that each column has ever held. */
	readonly #columns = new Map<string, Set<Scalar>>();
	readonly #samples = new Map<Target, readonly ReferenceCall[]>();
	/** The operations that have never succeeded. */
	readonly #unproven = new Set<Target>();
	readonly #domains = new Map<string, ReadonlySet<Scalar>>();

	constructor(entries: readonly Entry[], choices: Choices) {
		this.#entries = entries;
		this.#choices = choices;
		const first = [...(entries[0]?.before.rows ?? [])].flatMap(([table, rows]) =>
			[...rows.values()].map((after) => ({ table, after })),
		);
		for (const { table, after } of [...first, ...entries.flatMap((one) => one.execution.changes)]) {
			for (const [column, value] of Object.entries(after ?? {})) {
				const values = this.#columns.getOrInsertComputed(`${table}.${column}`, () => new Set());
				if (isScalar(value)) values.add(value);
			}
		}
	}

	/** Returns up to `count` different valid calls of an operation. Those of the subject itself come first. */
	about({ calls, changes }: Subject, target: Target, count: number): readonly Draft[] {
		const samples = this.#samplesOf(target);
		const values = [
			...calls.flatMap(scalarsOf).map(({ value }) => value),
			...changes.flatMap(({ before, after }) =>
				[before, after].flatMap((row) => Object.values(row ?? {})),
			),
		].filter(isScalar);
		const drafts = new Map<string, Draft>();
		const add = ({ input, principal }: Pick<ReferenceCall, 'input' | 'principal'>): void => {
			if (problemOf(target, input) === undefined)
				drafts.set(textOf([input, principal]), { target, input, principal });
		};
		const own = calls.filter(({ operation }) => operation === shortNameOf(target.operation));
		for (const call of own) add(call);
		for (const call of own.flatMap((one) => atLimits(one, changes)).slice(0, count / 2)) add(call);
		for (
			let left = count * ATTEMPTS_FOR_EACH;
			samples.length > 0 && left > 0 && drafts.size < count;
			left--
		)
			add(this.#varied(this.#choices.pick(samples), { target, calls, values }));
		return [...drafts.values()];
	}

	#varied(
		sample: ReferenceCall,
		{
			target,
			calls,
			values,
		}: { target: Target; calls: Subject['calls']; values: readonly Scalar[] },
	): ReferenceCall {
		const choices = this.#choices;
		const ofCalls = calls.flatMap(scalarsOf);
		return scalarsOf(sample).reduce((call, { path, value }) => {
			const field = fieldOf(path);
			const domain = this.#domainOf(target, field);
			// The values of calls that have failed say nothing about their field.
			const fits = (one: Scalar): boolean =>
				domain.has(one) || (this.#unproven.has(target) && mayBeGenerated(one));
			const callers = ofCalls.filter(
				(one) => path[0] === 'principal' && fieldOf(one.path) === field,
			);
			const suitable = [...callers.map((one) => one.value), ...values.filter(fits)];
			const options = [...new Set(suitable)].filter((one) => typeof one === typeof value);
			const isKept = field !== 'principal.tenant' && !choices.chance(RELATED_SHARE);
			if (options.length === 0 || isKept) return call;
			return replaced(call, path, choices.pick(options)) as ReferenceCall;
		}, sample);
	}

	/** The successful calls of an operation, or else those that have got furthest. */
	#samplesOf(target: Target): readonly ReferenceCall[] {
		return this.#samples.getOrInsertComputed(target, () => {
			const name = shortNameOf(target.operation);
			const own = this.#entries.filter(
				({ request }) => isCall(request) && request.operation === name,
			);
			const successful = own.filter(
				({ execution }) => execution.replies[0]?.status !== 'is rejected',
			);
			if (successful.length === 0) this.#unproven.add(target);
			const most = Math.max(...own.map(({ execution }) => execution.steps.length));
			const furthest = own.filter(({ execution }) => execution.steps.length === most);
			return (successful.length > 0 ? successful : furthest)
				.map(({ request }) => request)
				.filter(isCall);
		});
	}

	#domainOf(target: Target, field: string): ReadonlySet<Scalar> {
		return this.#domains.getOrInsertComputed(`${target.operation.address} ${field}`, () => {
			const leaves = this.#samplesOf(target).flatMap(scalarsOf);
			const used = new Set(
				leaves.filter(({ path }) => fieldOf(path) === field).map(({ value }) => value),
			);
			return [...this.#columns.values()]
				.filter((column) => column.intersection(used).size >= COVERAGE_MIN * used.size)
				.reduce((all, column) => all.union(column), used);
		});
	}
}

/** Varies a call by each number that its rows had before it. The largest amount that can succeed is usually among them. */
function atLimits(call: ReferenceCall, changes: readonly RowChange[]): readonly ReferenceCall[] {
	const limits = changes
		.flatMap((change) => columnsOf(change).map((column) => change.before?.[column]))
		.filter((value) => typeof value === 'number');
	return scalarsOf(call)
		.filter(({ value }) => typeof value === 'number' && !mayBeGenerated(value))
		.flatMap(({ path }) => limits.map((limit) => replaced(call, path, limit) as ReferenceCall));
}
