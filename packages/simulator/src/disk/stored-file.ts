import { FileContent } from './file-content.ts';

/** A change of a file that may not be durable yet. */
interface Change {
	/** Its number among all operations of the disk. */
	readonly issued: number;
	readonly offset: number;
	readonly bytes: Uint8Array;
	/**
	 * Whether a sync of it has failed: the operating system treats it as clean, so no later sync
	 * writes it.
	 */
	doomed: boolean;
}

/** The result of a change after a power loss: complete, lost or partial. */
export type Fate = 'whole' | 'lost' | { readonly share: number };

/** A file without its names: the content that processes see, and the content after a power loss. */
export class StoredFile {
	/** Identifies the file on its disk, the same in every run of the seed. */
	readonly id: number;
	readonly current: FileContent = new FileContent();
	readonly #durable = new FileContent();
	#changes: Change[] = [];

	constructor(id: number) {
		this.id = id;
	}

	append(bytes: Uint8Array, issued: number): void {
		const change = { issued, offset: this.current.sizeBytes, bytes, doomed: false };
		this.#changes.push(change);
		apply(this.current, change);
	}

	/** Makes all earlier changes durable. */
	sync(issued: number): void {
		const left: Change[] = [];
		for (const change of this.#changes) {
			if (change.issued < issued && !change.doomed) apply(this.#durable, change);
			else left.push(change);
		}
		this.#changes = left;
	}

	/** Marks all earlier changes as never durable. No later sync reports that. */
	failSync(issued: number): void {
		for (const change of this.#changes) if (change.issued < issued) change.doomed = true;
	}

	/** Applies a power loss. @param fateOf The result of each unsynced change, by its number. */
	losePower(fateOf: (number: number) => Fate): void {
		this.#changes.forEach((change, number) => {
			const fate = fateOf(number);
			if (fate === 'whole') apply(this.#durable, change);
			else if (fate !== 'lost') apply(this.#durable, change, fate.share);
		});
		this.#changes = [];
		this.current.become(this.#durable);
	}
}

function apply(content: FileContent, { offset, bytes }: Change, share = 1): void {
	const length = Math.floor(bytes.length * share);
	if (length > 0) content.put(offset, bytes.subarray(0, length));
}
