import { UsageError } from '@flotilla/server/cli';

/** The option `--only`. */
export class Selection {
	readonly #patterns: ReadonlyMap<string, RegExp>;
	readonly #unused: Set<string>;

	constructor(patterns: readonly string[] = []) {
		this.#patterns = new Map(
			patterns.map((one) => [one, new RegExp(`^${one.split('*').map(RegExp.escape).join('.*')}$`)]),
		);
		this.#unused = new Set(patterns);
	}

	/** Whether an operation with these names is wanted. */
	has(...names: readonly string[]): boolean {
		const matching = [...this.#patterns].filter(([, pattern]) =>
			names.some((name) => pattern.test(name)),
		);
		for (const [text] of matching) this.#unused.delete(text);
		return matching.length > 0 || this.#patterns.size === 0;
	}

	/** @throws {UsageError} A pattern has matched nothing. */
	checkUsed(): void {
		const [unused] = this.#unused;
		if (unused !== undefined)
			throw new UsageError(`--only '${unused}' matches no operation. Nothing was written.`);
	}
}
