// The names of migration files give their order, and show which of them undo others.

interface Named {
	/** Without `.sql` and `.up.sql`. */
	readonly name: string;
}

/** `1.10`, `1_10` or `2026-03-02T10`. In `1_2fa`, the 2 is part of a word. */
const VERSION = /^\d+(?:[.T-]\d+|_\d+(?![\da-z]))*/i;

/** These marks mean nothing else. */
const SURE_UNDO = /\.down$|\.undo\b/i;

/** A migration may also end like this by chance: `3_scale_down`. */
const POSSIBLE_UNDO = /(?:^|[._-])(?:down|undo|rollback|revert)$/i;

/** Returns the numbers with which a name begins. */
export function numbersOf(name: string): readonly bigint[] {
	return VERSION.exec(name)?.[0].split(/\D/).map(BigInt) ?? [];
}

export function isUndoName(name: string): boolean {
	return SURE_UNDO.test(name) || POSSIBLE_UNDO.test(name);
}

/**
 * Leaves out the files that undo others: `1_a.down`, `1.undo.a`, `1_a_down`.
 *
 * @throws {Error} One has nothing to undo, or may as well be a migration.
 */
export function withoutUndoFiles<File extends Named>(files: readonly File[]): readonly File[] {
	const versionOf = (name: string): string => numbersOf(name).join();
	const byVersion = Map.groupBy(files, ({ name }) => versionOf(name));
	return files.filter(({ name }) => {
		if (byVersion.get(versionOf(name))?.some((other) => isOpposite(name, other.name))) return false;
		if (!isUndoName(name)) return true;
		const others = (byVersion.get(versionOf(name)) ?? []).filter(
			(other) => other.name !== name && !SURE_UNDO.test(other.name),
		);
		if (SURE_UNDO.test(name)) {
			if (others.length > 0) return false;
			throw new Error(`'${name}' undoes a migration that is missing. Add that one, or remove it`);
		}
		if (others.some((other) => undoes(name, other.name))) return false;
		const rival = others.find((other) => !undoes(other.name, name));
		if (rival === undefined) return true;
		throw new Error(
			`'${name}' has the number of '${rival.name}', and may undo it. If so, end its name with .down.sql; otherwise give it a number of its own`,
		);
	});
}

/** Whether two names differ only in a word for the direction, as `1_down_a` and `1_up_a`, or `1.down.a` and `1.a`. */
function isOpposite(name: string, other: string): boolean {
	const stem = name.replace(/[._-](?:down|dn)(?=$|[._-])/i, '');
	const isMarked = /\.(?:down|dn)\b/i.test(name) && other === stem;
	return (
		stem !== name &&
		(isMarked || (other !== stem && other.replace(/[._-]up(?=$|[._-])/i, '') === stem))
	);
}

function undoes(name: string, other: string): boolean {
	const stem = name.replace(POSSIBLE_UNDO, '');
	return stem !== name && [other, other.replace(/[._-](?:up|do)$/i, '')].includes(stem);
}

/** @throws {Error} A name does not begin with a number. */
export function inNumericOrder<File extends Named>(files: readonly File[]): readonly File[] {
	const digitsMax = files.reduce((max, { name }) => Math.max(max, name.length), 0);
	const padded = (text: string): string =>
		text.replaceAll(/\d+/g, (digits) => digits.padStart(digitsMax, '0'));
	const keyed = files.map((file) => {
		const { name } = file;
		const numbers = numbersOf(name);
		// A space precedes a dot, and so `1` precedes `1.1`.
		if (numbers.length > 0)
			return { file, key: `${padded(`${numbers.join('.')} ${name}`)} ${name}` };
		throw new Error(`'${name}' has no place in the order. Begin its name with a number`);
	});
	return keyed.sort((one, other) => (one.key < other.key ? -1 : 1)).map(({ file }) => file);
}
