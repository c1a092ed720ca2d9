/**
 * How new the data of a query must be. The levels differ only where a database has replicas.
 *
 * - `strong`: it has every write that was acknowledged before the query began (linearizable), or the query fails.
 * - `causal`: it has all that the session of the caller has written or read. Without a session this is `strong`.
 * - `eventual`: it is a state that the database once had, of any age.
 */
export type Consistency = 'strong' | 'causal' | 'eventual';

/** Whether a value names a consistency level. */
export function isConsistency(value: unknown): value is Consistency {
	return value === 'strong' || value === 'causal' || value === 'eventual';
}

const FORMAT = 'v1';

/** Sessions keep times in this unit, so that most calls do not change them. The clocks of instances may differ by as much. */
const PERIOD_MS = 10_000;

/**
 * The newest position that a session has seen of each database with replicas: a version vector (Terry et al., "Session
 * Guarantees for Weakly Consistent Replicated Data", 1994). Requests and responses carry it as: `v1 orders=42 users=7`.
 *
 * An instance that knows of no replica asks for no position. It records the time instead, as `-orders`. The position counts
 * again once `--orders`, the time that it is known to include, has caught up. No name of a service begins with a hyphen.
 */
export class Seen {
	/** Called when a position has grown. */
	onAdvance: (() => void) | undefined = undefined;
	#positions: Map<string, number> | undefined;
	#text: string | undefined = FORMAT;

	/** Reads the text of a session; `undefined` if it is malformed. */
	static parse(text: string): Seen | undefined {
		const seen = new Seen();
		return text === FORMAT || seen.merge(text) ? seen : undefined;
	}

	/** The form for the wire and for HTTP headers. */
	get text(): string {
		this.#text ??= [FORMAT, ...[...(this.#positions ?? [])].map((pair) => pair.join('='))].join(
			' ',
		);
		return this.#text;
	}

	/** The position in the database of a service; 0 if the session has seen nothing of it. */
	positionIn(database: string): number {
		return this.#positions?.get(database) ?? 0;
	}

	/** Records a position, unless the session has seen a newer one. */
	advance(database: string, position: number): void {
		if (position <= this.positionIn(database)) return;
		this.#positions ??= new Map();
		this.#positions.set(database, position);
		this.#text = undefined;
		this.onAdvance?.();
	}

	/** Records that the session has just seen a database, at an unknown position. */
	advanceUnplaced(database: string, wallMs: number): void {
		// Only calls that overlap depend on the clocks.
		const afterPlaced = this.positionIn(`--${database}`) + 1;
		this.advance(`-${database}`, Math.max(Math.floor(wallMs / PERIOD_MS), afterPlaced));
	}

	/** Whether the session may have seen more of a database than its position there includes. */
	isUnplaced(database: string): boolean {
		return this.positionIn(`-${database}`) > this.positionIn(`--${database}`);
	}

	/** Records a position that includes all commits before a time. */
	place(database: string, position: number, wallMs: number): void {
		this.advance(database, position);
		// A concurrent call may yet record the current period, or the one before if its clock is behind.
		const ended = Math.floor(wallMs / PERIOD_MS) - 2;
		if (this.positionIn(`-${database}`) <= ended)
			this.advance(`--${database}`, this.positionIn(`-${database}`));
	}

	/** Records all positions in a string. Returns `false`, and changes nothing, if it is malformed. */
	merge(text: string): boolean {
		const [format, ...pairs] = text.split(' ');
		if (format !== FORMAT || !pairs.every(isPair)) return false;
		for (const pair of pairs) {
			const [database = '', position] = pair.split('=');
			this.advance(database, Number(position));
		}
		return true;
	}
}

function isPair(text: string): boolean {
	return Number.isSafeInteger(Number(/^[a-z0-9-]+=(\d+)$/.exec(text)?.[1]));
}
