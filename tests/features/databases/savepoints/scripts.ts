import * as fc from 'fast-check';

/** One action of a handler in its transaction. Each number ends up in a table, at once or later. */
export type Action =
	| {
			readonly type: 'insert' | 'raw insert' | 'emit' | 'enqueue' | 'start saga';
			readonly n: number;
	  }
	/** `duplicate` violates a constraint. */
	| { readonly type: 'duplicate' | 'throw' }
	| {
			readonly type: 'nest';
			/** `t.savepoint`, or the statements of query libraries. */
			readonly by: 'savepoint' | 'begin' | 'name';
			readonly catches: boolean;
			readonly body: readonly Action[];
	  };

const leaf = fc.oneof(
	{
		weight: 6,
		arbitrary: fc.record({
			type: fc.constantFrom('insert', 'raw insert', 'emit', 'enqueue', 'start saga'),
			n: fc.constant(0),
		}),
	},
	{ weight: 1, arbitrary: fc.record({ type: fc.constantFrom('duplicate', 'throw') }) },
);

function body(depth: number): fc.Arbitrary<readonly Action[]> {
	if (depth === 0) return fc.array(leaf, { maxLength: 3 });
	const nest = fc.record({
		type: fc.constant('nest' as const),
		by: fc.constantFrom('savepoint', 'begin', 'name'),
		catches: fc.nat(5).map((n) => n > 0),
		body: body(depth - 1),
	});
	return fc.array(fc.oneof(leaf, nest), { minLength: 1, maxLength: 4 });
}

/** Scripts whose numbers are all different. */
export async function scriptsOf(
	seed: number,
	count: number,
): Promise<readonly (readonly Action[])[]> {
	let last = 0;
	const numbered = (actions: readonly Action[]): readonly Action[] =>
		actions.map((action) => {
			if (action.type === 'nest') return { ...action, body: numbered(action.body) };
			return 'n' in action ? { ...action, n: ++last } : action;
		});
	return (await fc.sample(body(3), { seed, numRuns: count })).map(numbered);
}

/** The numbers that a script leaves behind; `undefined` if it fails. */
export function expected(actions: readonly Action[]): readonly number[] | undefined {
	const kept: number[] = [];
	for (const action of actions) {
		if (action.type === 'nest') {
			const inner = expected(action.body);
			if (inner === undefined && !action.catches) return undefined;
			kept.push(...(inner ?? []));
		} else if ('n' in action) kept.push(action.n);
		else return undefined;
	}
	return kept;
}
