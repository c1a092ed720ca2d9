import { dirname } from 'node:path';
import type { StoredFile } from './stored-file.ts';

/** An atomic change of names. */
interface NameChange {
	readonly directories: readonly string[];
	readonly steps: readonly (readonly [path: string, file: StoredFile | undefined])[];
}

/**
 * The directories of a disk and the names in them. Directories are durable immediately, names after a sync.
 */
export class Names {
	readonly #directories = new Set<string>(['/']);
	#current = new Map<string, StoredFile>();
	readonly #durable = new Map<string, StoredFile>();
	#changes: NameChange[] = [];

	isDirectory(path: string): boolean {
		return this.#directories.has(path);
	}

	makeDirectory(path: string): void {
		this.#directories.add(path);
	}

	file(path: string): StoredFile | undefined {
		return this.#current.get(path);
	}

	/** Returns all files that have a name. */
	files(): Iterable<StoredFile> {
		return new Set([...this.#current.values(), ...this.#durable.values()]);
	}

	list(directory: string): readonly string[] {
		const names: string[] = [];
		for (const path of [...this.#current.keys(), ...this.#directories]) {
			if (path !== '/' && dirname(path) === directory) {
				names.push(path.slice(directory === '/' ? 1 : directory.length + 1));
			}
		}
		return names.sort();
	}

	create(path: string, file: StoredFile): void {
		this.#change([[path, file]]);
	}

	rename(from: string, to: string): void {
		if (from === to) return;
		this.#change([
			[to, this.#current.get(from)],
			[from, undefined],
		]);
	}

	remove(path: string): void {
		this.#change([[path, undefined]]);
	}

	/** Makes the changes to names in a directory durable. */
	sync(directory: string): void {
		const left: NameChange[] = [];
		for (const change of this.#changes) {
			if (change.directories.includes(directory)) apply(this.#durable, change);
			else left.push(change);
		}
		this.#changes = left;
	}

	/**
	 * Loses unsynced changes in a power loss. @param share The share of the changes that survive, 0
	 * to 1.
	 */
	losePower(share: number): void {
		// File systems keep the order of changes, so the first ones survive.
		const kept = Math.floor(share * (this.#changes.length + 1));
		for (const change of this.#changes.slice(0, kept)) apply(this.#durable, change);
		this.#changes = [];
		this.#current = new Map(this.#durable);
	}

	#change(steps: NameChange['steps']): void {
		const change = { directories: steps.map(([path]) => dirname(path)), steps };
		this.#changes.push(change);
		apply(this.#current, change);
	}
}

function apply(names: Map<string, StoredFile>, { steps }: NameChange): void {
	for (const [path, file] of steps) {
		if (file === undefined) names.delete(path);
		else names.set(path, file);
	}
}
