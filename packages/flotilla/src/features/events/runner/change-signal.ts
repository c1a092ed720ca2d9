import { givenId, tenantOfId } from '../../../context/tenant-ids.ts';
import type { Clock } from '../../../host/clock.ts';
import { InFlight } from '../../../host/in-flight.ts';
import { Watcher } from './watcher.ts';

/** Notifies the watchers of an ordering key after a commit. An event without a tenant concerns those of all tenants. */
export class ChangeSignal {
	/** With their tenants, by the key without its tenant. */
	readonly #watchers = new InFlight<string, Map<Watcher, string | undefined>>();
	readonly #clock: Clock;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	get watched(): number {
		return this.#watchers.size;
	}

	/** Notifies the watchers of these keys; `undefined`: of all. */
	changed(keys: readonly string[] | undefined): void {
		for (const key of keys ?? this.#watchers.keys()) {
			const watchers = this.#watchers.get(keys === undefined ? key : givenId(key));
			const owner = keys && watchers && tenantOfId(key);
			for (const [watcher, tenant = owner] of watchers ?? []) {
				if (owner === undefined || owner === tenant) watcher.wake();
			}
		}
	}

	/** Notifies the watchers of all keys, except some. */
	wakeExcept(spared: { has(watcher: Watcher): boolean }): void {
		for (const watchers of this.#watchers.values())
			for (const watcher of watchers.keys()) if (!spared.has(watcher)) watcher.wake();
	}

	/** @param tenant Without one, the key of any tenant wakes the watcher. */
	watch(key: string, tenant?: string): Watcher {
		const watchers = this.#watchers.get(key) ?? new Map();
		this.#watchers.set(key, watchers);
		const watcher = new Watcher(this.#clock, () => {
			watchers.delete(watcher);
			const last = watchers.size === 0 && this.#watchers.get(key) === watchers;
			if (last) this.#watchers.delete(key);
		});
		watchers.set(watcher, tenant);
		return watcher;
	}
}
