/** A template with some of its pieces, and the next step for each further piece. */
interface Place {
	combined?: readonly string[];
	/** By the index of the parameter, then by its strings. */
	readonly next: (WeakMap<readonly string[], Place> | undefined)[];
}

/** How many combinations of pieces are cached per template. Dynamic SQL may have any number. */
const COMBINATIONS_MAX = 1_000;

interface Template extends Place {
	combinations: number;
}

let templates = new WeakMap<readonly string[], Template>();

/**
 * Empties the cache of statements that were made of pieces. Policies recognize only cached ones, so the simulator calls it
 * before each run: earlier runs must not have used up the room.
 */
export function clearSqlTemplates(): void {
	templates = new WeakMap();
}

/**
 * Returns the strings of a template after inserting its pieces. Equal combinations return the same
 * array, so that engines recognise a statement without reading it.
 *
 * @param pieces The strings of each parameter that is a piece; `undefined` for a value.
 */
export function combinedStrings(
	strings: readonly string[],
	pieces: readonly (readonly string[] | undefined)[],
): readonly string[] {
	let template = templates.get(strings);
	if (template === undefined) {
		template = { next: [], combinations: 0 };
		templates.set(strings, template);
	}
	let place: Place = template;
	for (let index = 0; index < pieces.length; index++) {
		const piece = pieces[index];
		if (piece === undefined) continue;
		let next: Place | undefined = place.next[index]?.get(piece);
		if (next === undefined) {
			if (template.combinations >= COMBINATIONS_MAX) return combine(strings, pieces);
			template.combinations += 1;
			next = { next: [] };
			place.next[index] ??= new WeakMap();
			place.next[index]?.set(piece, next);
		}
		place = next;
	}
	place.combined ??= combine(strings, pieces);
	return place.combined;
}

function combine(
	strings: readonly string[],
	pieces: readonly (readonly string[] | undefined)[],
): readonly string[] {
	const texts = [strings[0] as string];
	for (const [index, piece] of pieces.entries()) {
		const after = strings[index + 1] as string;
		if (piece === undefined) {
			texts.push(after);
		} else {
			texts[texts.length - 1] += piece[0] as string;
			texts.push(...piece.slice(1));
			texts[texts.length - 1] += after;
		}
	}
	return texts;
}
