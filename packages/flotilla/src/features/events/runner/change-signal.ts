import type { Cancellation } from '../../../context/cancellation.ts';
import { givenId, tenantOfId } from '../../../context/tenant-ids.ts';
import type { Clock } from '../../../host/clock.ts';
import { formatLimits } from '../../../host/format-limits.ts';
import { InFlight } from '../../../host/in-flight.ts';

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

/** Watches one key. A change between two waits is not lost. */
export class Watcher {
	readonly #clock: Clock;
	readonly #close: () => void;
	#changed = false;
	#wake: (() => void) | undefined;

	constructor(clock: Clock, close: () => void = () => {}) {
		this.#clock = clock;
		this.#close = close;
	}

	wake(): void {
		this.#changed = true;
		this.#wake?.();
	}

	/** Resolves after the next change, after `timeoutMs`, or when cancelled. */
	wait(timeoutMs: number, cancellation: Cancellation | undefined): Promise<void> {
		return this.#wait(timeoutMs, { cancellation, keepsAlive: true });
	}

	/** Like `wait`, for work in the background: it does not keep the process alive. */
	idle(timeoutMs: number): Promise<void> {
		return this.#wait(timeoutMs, { cancellation: undefined, keepsAlive: false });
	}

	async #wait(
		timeoutMs: number,
		{ cancellation, keepsAlive }: { cancellation: Cancellation | undefined; keepsAlive: boolean },
	): Promise<void> {
		if (!this.#changed && cancellation?.reason === undefined) {
			await new Promise<void>((resolve) => {
				const timer = this.#clock.setTimer(timeoutMs, () => this.#wake?.());
				timer.keepAlive(keepsAlive);
				// V8 would create it in the old generation if it were assigned directly.
				const wake = (): void => {
					this.#wake = undefined;
					timer.cancel();
					cancellation?.unsubscribe(wake);
					resolve();
				};
				this.#wake = wake;
				cancellation?.subscribe(wake);
			});
		}
		this.#changed = false;
	}

	close(): void {
		this.#close();
	}

	[Symbol.dispose](): void {
		this.close();
	}
}

/** Encodes the ordering keys that a commit has changed for other instances, as a JSON array. An empty message stands for any key. */
export function commitMessageOf(keys: readonly string[]): string {
	const message = JSON.stringify(keys);
	return Buffer.byteLength(message) <= formatLimits.notificationBytes ? message : '';
}

/** Other features send their own messages over the same database. */
export function isCommitMessage(message: string): boolean {
	return message === '' || message.startsWith('[');
}

/** Returns `undefined` if any key may have changed. */
export function keysOf(commitMessage: string): readonly string[] | undefined {
	return commitMessage === '' ? undefined : JSON.parse(commitMessage);
}
