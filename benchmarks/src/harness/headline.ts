import { markdown } from './table.ts';

const SUBJECTS = ['Flotilla', 'NestJS', 'Moleculer'];
const CUSTOMERS = '16';
const KILLS = '15';

/** The table in the README. */
const TABLE = /^\| +\| orders per second \|.*(?:\n\|.*)*/m;

/**
 * Makes a table of the plain shops on PostgreSQL: their speed, and beside it what they lose in crashes.
 *
 * @param text The results of `checkout`. Without their rows there is no table.
 */
function headlineOf(text: string): string | undefined {
	const all = text.split('\n').map((line) => line.split('|').map((cell) => cell.trim()));
	const rows = SUBJECTS.flatMap((subject) => {
		const rowOf = (third: string) =>
			all.find(
				([, name, variant = '', cell]) =>
					name === subject && /each.*PostgreSQL/.test(variant) && cell === third,
			);
		const [load, crashes] = [rowOf(CUSTOMERS), rowOf(KILLS)];
		return load && crashes ? [[subject, `${load[4]}`, `${crashes[5]}`, `${crashes[7]}`]] : [];
	});
	if (rows.length < SUBJECTS.length) return undefined;
	return markdown({
		head: [
			'',
			'orders per second',
			`orders stuck after ${KILLS} crashes`,
			'charged, never confirmed',
		],
		isNumber: [false, true, true, true],
		rows,
	});
}

/**
 * Returns the README with the numbers of benchmarks/results/checkout.md in its table.
 *
 * @throws {Error} One of them lacks its table.
 */
export function withCheckoutNumbers(readme: string, results: string): string {
	const table = headlineOf(results);
	if (table === undefined || !TABLE.test(readme))
		throw new Error('A table of checkout is missing.');
	return readme.replace(TABLE, table);
}
