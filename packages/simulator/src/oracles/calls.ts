import type { PlannedCall } from '../workload/callers.ts';
import { isScalar, type Scalar } from '../workload/entity.ts';
import type { CallLink } from '../workload/script/script.ts';
import { shortNameOf, type Target } from '../workload/targets.ts';
import type { ReferenceCall } from './counterexample.ts';
import { type Leaf, leavesOf } from './facts.ts';
import { FIRST_ID } from './reference-run.ts';

export type Draft = Omit<PlannedCall, 'idempotencyKey'>;

/** The same call, to be made again under another key. */
export function draftOf(
	{ operation, input, principal }: ReferenceCall,
	targets: readonly Target[],
): Draft {
	const target = targets.find((one) => operation === shortNameOf(one.operation)) as Target;
	return { target, input, principal };
}

/** The values in a call that can name a row. */
export function scalarsOf({
	input,
	principal,
}: Pick<ReferenceCall, 'input' | 'principal'>): readonly (Leaf & { readonly value: Scalar })[] {
	const caller = { subject: principal?.subject, tenant: principal?.tenant };
	return leavesOf({ input, principal: caller }).flatMap(({ path, value }) =>
		isScalar(value) ? { path, value } : [],
	);
}

/** Numbers calls, and links each id in them to the response that has had it first. It goes by values alone. */
export class Calls {
	/** `undefined` for a value that a caller has made up. */
	readonly #origins = new Map<Scalar, Omit<CallLink, 'to'> | undefined>();
	#last = 0;

	/** @param known The results of the calls that have ended before it, by id. */
	make(
		{ target, input, principal }: Draft,
		known: ReadonlyMap<CallLink['call'], unknown>,
	): ReferenceCall {
		const id = ++this.#last;
		const links = scalarsOf({ input, ...(principal && { principal }) }).flatMap(
			({ path, value }) => {
				const origin = this.#origins.get(value);
				return origin && known.has(origin.call) ? { to: path, ...origin } : [];
			},
		);
		return {
			id,
			operation: shortNameOf(target.operation),
			...(input !== undefined && { input }),
			...(principal && { principal }),
			idempotencyKey: `reference-${id}`,
			...(links.length > 0 && { links }),
		};
	}

	/** Takes the calls of the history in their order. */
	responded(call: ReferenceCall, output: unknown): void {
		for (const { value } of scalarsOf(call)) this.#origins.getOrInsert(value, undefined);
		for (const { path, value } of leavesOf(output))
			if (mayBeGenerated(value)) this.#origins.getOrInsert(value, { call: call.id, from: path });
	}
}

/** A plain word or a small number is the same in every replay. */
export function mayBeGenerated(value: unknown): value is Scalar {
	if (typeof value === 'number')
		return Number.isInteger(value) && value > FIRST_ID && value % 100 > 0;
	return typeof value === 'string' && !/^(?:[a-z_ -]*|[A-Z_]*)$/.test(value);
}
