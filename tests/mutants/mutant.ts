import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** A realistic bug: a small change of one file, applied only in simulations. */
export interface Mutant {
	readonly name: string;
	/** The mistaken reasoning behind the bug. */
	readonly story: string;
	/** The path from the root of the repository. */
	readonly file: string;
	/** Each text and its replacement. The file must contain the text exactly once. */
	readonly changes: readonly (readonly [before: string, after: string])[];
	/** The names of the simulations that should find it; for a core, the name of its protocol. */
	readonly simulations: readonly string[];
	/** A test, by its path from `packages/protocols/src`, whose hand-written schedule finds it. */
	readonly schedule?: readonly [file: string, test: string];
	/** Whether the only symptom is that two runs of the same seed differ. */
	readonly isUnrepeatable?: boolean;
}

/** The result for a mutant in one range of seeds. */
export interface Found {
	/** The number of runs; `undefined` if the mutant was not found. */
	readonly runs: number | undefined;
	/** The failure that revealed it. */
	readonly by: string;
}

const root = new URL('../../', import.meta.url);

/**
 * Returns the changed source for a simulation.
 *
 * @throws {Error} The file has changed so that the bug no longer fits: adapt it.
 */
export function replacementsOf({ name, file, changes }: Mutant): ReadonlyMap<string, string> {
	const url = new URL(file, root);
	let source = readFileSync(fileURLToPath(url), 'utf8');
	for (const [before, after] of changes) {
		const parts = source.split(before);
		if (parts.length !== 2) {
			throw new Error(
				`The mutant '${name}' does not fit: ${file} has this ${parts.length - 1} times:\n${before}`,
			);
		}
		source = parts.join(after);
	}
	return new Map([[url.href, source]]);
}
