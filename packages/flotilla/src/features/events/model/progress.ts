import { InFlight } from '../../../host/in-flight.ts';

/** The cursor of a reader that sees events out of order, and may read the events of some tenants later than the others. */
export class Progress {
	#read: number;
	/** The positions of events that were read and not yet seen. */
	readonly #open = new InFlight<number>();
	/** The tenants that are behind, and the position up to which their events were read. */
	readonly #behind = new Map<string, number>();
	#newestSeen = 0;

	constructor(position: number) {
		this.#read = position;
	}

	/** The reader has seen all events up to this position. It looks at each open one, so do not ask after each delivery. */
	get position(): number {
		const read = Math.min(this.#read, ...this.#behind.values());
		if (this.#open.size === 0) return read;
		return this.#open.values().reduce((first, open) => Math.min(first, open - 1), read);
	}

	/** The log was read up to this position, except for the tenants that are behind. */
	get read(): number {
		return this.#read;
	}

	get newestSeen(): number {
		return this.#newestSeen;
	}

	get behind(): ReadonlyMap<string, number> {
		return this.#behind;
	}

	/** The position up to which the events of a tenant were read. */
	readOf(tenant: string | undefined): number {
		return (tenant === undefined ? undefined : this.#behind.get(tenant)) ?? this.#read;
	}

	readTo(until: number): void {
		this.#read = until;
	}

	/** Records that the events of a tenant were read only up to `until`. At `read`, it has caught up. */
	readTenantTo(tenant: string, until: number): void {
		if (until < this.#read) this.#behind.set(tenant, until);
		else this.#behind.delete(tenant);
	}

	/** Makes the cursor wait for the event at this position. */
	hold(position: number): void {
		this.#open.add(position);
	}

	/** Records that the event at this position was seen or parked. */
	seen(position: number): void {
		this.#open.delete(position);
		if (position > this.#newestSeen) this.#newestSeen = position;
	}
}
