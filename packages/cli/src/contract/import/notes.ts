import { wrappedLines } from './source/layout.ts';

/** Thrown for an operation that no contract can express. The import lists it, and continues. */
export class Inexpressible extends Error {}

/** The parts of a file that its contract does not express, by name. */
export class Notes {
	readonly #places = new Map<string, Set<string>>();

	/** @param reason A sentence without its full stop. Places with the same one are listed together. */
	add(place: string, reason: string): void {
		this.#places.set(reason, (this.#places.get(reason) ?? new Set<string>()).add(place));
	}

	/** Returns the result of `read` in a list, or an empty list if the operation is left out. */
	unlessInexpressible<T>(place: string, read: () => T): T[] {
		try {
			return [read()];
		} catch (error) {
			if (!(error instanceof Inexpressible)) throw error;
			this.add(place, `Left out, because ${error.message}`);
			return [];
		}
	}

	/** Omissions come first. */
	get lines(): readonly string[] {
		const rank = (reason: string): number => Number(!reason.startsWith('Left out'));
		return [...this.#places]
			.toSorted(([left], [right]) => rank(left) - rank(right))
			.flatMap(([reason, places]) =>
				wrappedLines(`${reason}: ${[...places].join(', ')}`).map(
					(line, index) => `${index === 0 ? '-' : ' '} ${line}`,
				),
			);
	}
}
