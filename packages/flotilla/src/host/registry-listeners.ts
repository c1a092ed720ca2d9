/** The listeners of a registry. */
export class RegistryListeners {
	readonly #ofChanges = new Set<() => void>();
	readonly #ofFailures = new Set<(reason: string) => void>();
	/** The sources whose last read has failed. */
	readonly #failing = new Set<string>();

	readonly onChange = (listener: () => void): (() => void) => {
		this.#ofChanges.add(listener);
		return () => this.#ofChanges.delete(listener);
	};

	readonly onFailure = (listener: (reason: string) => void): (() => void) => {
		this.#ofFailures.add(listener);
		return () => this.#ofFailures.delete(listener);
	};

	changed(): void {
		for (const listener of this.#ofChanges) listener();
	}

	/** Ends an outage of a source, such as a file or a domain name. */
	read(source: string): void {
		this.#failing.delete(source);
	}

	/** Reports the first failure of an outage that somebody listens to. */
	failed(source: string, error: unknown): void {
		if (this.#failing.has(source) || this.#ofFailures.size === 0) return;
		this.#failing.add(source);
		for (const listener of this.#ofFailures) listener(String(error));
	}
}
