/** Thousands of waiting keys share one failed attempt for this long. */
const FAILURE_MS = 250;

interface Closable {
	readonly isOpen: boolean;
	close(): Promise<void>;
}

/** Opens a resource when it is needed, and again after it has failed. */
export class Reopening<T extends Closable> {
	readonly #open: () => Promise<T>;
	#opening: Promise<T> | undefined;
	#current: T | undefined;

	constructor(open: () => Promise<T>) {
		this.#open = open;
	}

	get(): Promise<T> {
		if (this.#opening === undefined || this.#current?.isOpen === false)
			this.#opening = this.#replace();
		return this.#opening;
	}

	async close(): Promise<void> {
		await this.#current?.close();
	}

	async #replace(): Promise<T> {
		const old = this.#current;
		this.#current = undefined;
		try {
			await old?.close();
			this.#current = await this.#open();
			return this.#current;
		} catch (error) {
			setTimeout(() => {
				this.#opening = undefined;
			}, FAILURE_MS).unref();
			throw error;
		}
	}
}
