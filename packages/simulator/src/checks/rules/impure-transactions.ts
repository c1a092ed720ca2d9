import { type Recording, textOf } from '../../recording/recording.ts';
import type { RecordedStatement } from '../../recording/records.ts';
import { bindingsOf } from '../../recording/statements/bindings.ts';
import { isQuantity } from '../../recording/values.ts';
import type { Suspicion } from '../suspicion.ts';

/** Finds functions of transactions that write other numbers when they run again on the same rows. */
export function impureTransactions({ transactions }: Recording): Suspicion[] {
	return transactions.flatMap(({ run, site, statements, before = [], committedMs }) => {
		const [first, second] = [before, statements].map((some) =>
			some.filter(({ shape }) => !shape.isPlatform),
		);
		const differing = firstDifference(first ?? [], second ?? []);
		if (run === undefined || committedMs === undefined || differing === undefined) return [];
		// A random number may differ too.
		if (differing[0].randomNumbers !== differing[1].randomNumbers) return [];
		const [earlier, later] = differing.map(({ statement }) => textOf(statement.values));
		return {
			check: 'impure-transaction',
			name: `a transaction of ${run.name} depends on its earlier run`,
			summary: `Its function ran twice on the same rows, as it may after a conflict. A statement first had the values ${earlier}, and then ${later}.`,
			lines: [
				{ role: 'opened', sites: [site], isOwn: true },
				{ role: 'written', sites: [differing[1].site], isOwn: true },
			],
			remedy: 'Declare the variables that it changes inside the function, or keep them in a table.',
			runs: [run],
			atMs: committedMs,
		} satisfies Suspicion;
	});
}

function firstDifference(
	first: readonly RecordedStatement[],
	second: readonly RecordedStatement[],
): readonly [RecordedStatement, RecordedStatement] | undefined {
	for (const [index, earlier] of first.entries()) {
		const later = second[index];
		if (later?.shape.text !== earlier.shape.text) return undefined;
		if (later.shape.target !== undefined && differInNumbers(earlier, later))
			return [earlier, later];
		const isSame =
			textOf(earlier.rows ?? []) === textOf(later.rows ?? []) && earlier.changes === later.changes;
		// A function that has not waited for the number of changes cannot depend on it.
		if (!isSame && (earlier.changes !== undefined || later.rows?.length !== 0)) return undefined;
	}
	return undefined;
}

/** Times, and strings, which may be new ids, may differ from run to run. */
function differInNumbers(earlier: RecordedStatement, later: RecordedStatement): boolean {
	const [first, second] = [earlier.statement.values, later.statement.values];
	// A query library sends numbers as text, so only arithmetic distinguishes them from a random code of digits.
	const mayBeCode = (value: unknown, index: number): boolean =>
		earlier.randomDraws !== later.randomDraws &&
		later.original.values.includes(String(value)) &&
		!bindingsOf(later.statement)[index]?.isSummand;
	return second.some((value, index) => {
		const both = [first[index], value];
		if (first[index] === value || both.some((one) => typeof one === 'string')) return false;
		return both.some((one) => Number.isInteger(one) && isQuantity(one)) && !mayBeCode(value, index);
	});
}
