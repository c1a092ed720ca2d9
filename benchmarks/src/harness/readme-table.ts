const SUBJECTS = ['Flotilla', 'NestJS', 'Moleculer'];
const CUSTOMERS = '16';
const KILLS = '15';

/**
 * Returns the README with the numbers of the chapter `checkout` in its table.
 *
 * @param page The text of docs/reference/benchmarks.md.
 * @throws {Error} The page or the README lacks the row of a subject.
 */
export function withCheckoutNumbers(readme: string, page: string): string {
	const rows = page.split('\n').map((line) => line.split('|').map((cell) => cell.trim()));
	return SUBJECTS.reduce((text, subject) => {
		const rowOf = (third: string): string[] => {
			const row = rows.find(
				([, name, variant = '', cell]) =>
					name === subject && /each.*PostgreSQL/.test(variant) && cell === third,
			);
			if (row === undefined) throw new Error(`The chapter checkout has no row of ${subject}.`);
			return row;
		};
		const [load, crashes] = [rowOf(CUSTOMERS), rowOf(KILLS)];
		const shown = new RegExp(`^\\| ${subject} \\|.*$`, 'm');
		if (!shown.test(text)) throw new Error(`The table of the README has no row of ${subject}.`);
		return text.replace(shown, `| ${subject} | ${load[4]} | ${crashes[5]} | ${crashes[7]} |`);
	}, readme);
}
