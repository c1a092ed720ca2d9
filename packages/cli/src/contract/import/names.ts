import { capitalized } from 'flotilla/internal';

/** The longest name of a contract or an operation. */
const LENGTH_MAX = 40;

function wordsOf(name: string): readonly string[] {
	return name.match(/[A-Z]+\d*(?![a-z])|[A-Z]?[a-z\d]+/g) ?? [];
}

/** `ListForRepo` for `list-for-repo`. It begins with a letter. */
export function pascalCase(name: string): string {
	const joined = wordsOf(name).map(capitalized).join('');
	return /^[A-Z]/.test(joined) ? joined : `N${joined}`;
}

/** `xRateLimit` for `X-Rate-Limit`. */
export function camelCase(name: string): string {
	const [first = '', ...others] = wordsOf(pascalCase(name));
	return first.toLowerCase() + others.join('');
}

/** `order-history` for `Order History API`. */
export function contractName(title: string): string {
	const name = wordsOf(pascalCase(title)).join('-').toLowerCase();
	return name
		.replace(/(?:-(?:service|rest|api|v\d+))+$/, '')
		.slice(0, LENGTH_MAX)
		.replace(/-$/, '');
}

/** Hands out each name once. */
export class Names {
	readonly #taken: Set<string>;

	constructor(reserved: Iterable<string> = []) {
		this.#taken = new Set(reserved);
	}

	/** Takes the first free one of the names, or else the last one with a number. */
	take(...wanted: readonly string[]): string {
		let name = wanted.find((one) => !this.#taken.has(one));
		for (let number = 2; name === undefined || this.#taken.has(name); number++)
			name = `${wanted.at(-1)}${number}`;
		this.#taken.add(name);
		return name;
	}
}

/** Returns a function that names the operations of one contract. A long name loses words in its middle. */
export function operationNamer(): (original: string) => string {
	const names = new Names(['try', 'then', ...Object.getOwnPropertyNames(Object.prototype)]);
	return (original) => {
		const words = [...wordsOf(camelCase(original))];
		while (words.join('').length > LENGTH_MAX && words.length > 2)
			words.splice(Math.floor(words.length / 2), 1);
		const name = words.join('');
		return names.take(name.slice(0, LENGTH_MAX), name.slice(0, LENGTH_MAX - 3));
	};
}

/** The first sentence of a description, on one line. */
export function firstSentence(description: unknown): string | undefined {
	if (typeof description !== 'string') return undefined;
	return (
		description
			.trim()
			.split(/(?<=\.)\s+(?=[A-Z])|\n\s*\n/, 1)[0]
			?.replaceAll(/\s+/g, ' ') || undefined
	);
}
