import { markdown } from './table.ts';

/** The label of each row, and its subject and variant in the results. */
const SHOPS = [
	['Flotilla, an ordinary Drizzle schema', 'Flotilla', /^Drizzle shop.* each/],
	['Flotilla, a schema that shares commits', 'Flotilla', /^plain shop.* each/],
	['DBOS', 'DBOS', / each/],
	['NestJS', 'NestJS', / each/],
	['Moleculer', 'Moleculer', / each/],
] as const;
const KILLS = '15';

/** The table in the README. */
const TABLE = /^\| +\| orders per second.*(?:\n\|.*)*/m;

/** Returns the rows of all tables in a page, as cells by the titles of their columns. */
function recordsIn(text: string): Record<string, string | undefined>[] {
	return (text.match(/^\|.*(?:\n\|.*)*/gm) ?? []).flatMap((table) => {
		const [head = [], , ...rows] = table
			.split('\n')
			.map((line) => line.split('|').map((cell) => cell.trim()));
		return rows.map((row) => Object.fromEntries(head.map((title, column) => [title, row[column]])));
	});
}

/**
 * Makes a table of the shops on PostgreSQL: their speed, and beside it what they lose in crashes.
 *
 * @param text The results of `checkout`.
 */
function headlineOf(text: string): string {
	const records = recordsIn(text);
	const rows = SHOPS.map(([label, name, pattern]) => {
		const own = records.filter(
			({ subject, variant = '' }) => subject === name && pattern.test(variant),
		);
		const speed = (customers: string) =>
			own.find(({ callers }) => callers === customers)?.['orders/s'];
		const crashes = own.find(({ kills }) => kills === KILLS);
		const cells = [
			speed('1'),
			speed('16'),
			crashes?.['pending forever'],
			crashes?.['charged, not confirmed'],
		];
		if (cells.includes(undefined))
			throw new Error(`The results of checkout lack a row of ${label}.`);
		return [label, ...cells.map(String)];
	});
	return markdown({
		head: [
			'',
			'orders per second, 1 customer',
			'16 customers',
			`orders stuck after ${KILLS} crashes`,
			'charged, never confirmed',
		],
		isNumber: [false, true, true, true, true],
		rows,
	});
}

/**
 * Returns the README with the numbers of benchmarks/results/checkout.md in its table.
 *
 * @throws {Error} The README lacks its table, or the results lack a row.
 */
export function withCheckoutNumbers(readme: string, results: string): string {
	if (!TABLE.test(readme)) throw new Error('The README has no table of the checkout.');
	return readme.replace(TABLE, headlineOf(results));
}
