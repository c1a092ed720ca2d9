import { mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileRegistry, type Registry } from 'flotilla/run';
import type { Planned } from './plan.ts';

interface Elsewhere {
	/** Their names with major versions: `recommendations@1`. */
	readonly services: readonly string[];
	readonly registry: string | Registry | undefined;
}

/** The registry file that all processes follow. */
export class RegistryFile implements Disposable {
	readonly path: string;
	readonly #known = new Map<Planned, readonly object[]>();
	readonly #elsewhere: readonly string[];
	readonly #others: Registry | undefined;
	readonly #unwarn: (() => void) | undefined;
	readonly #unfollow: (() => void) | undefined;

	/** @param elsewhere The services that run externally, and the registry that lists them. */
	constructor(path: string, elsewhere: Elsewhere) {
		this.path = path;
		this.#elsewhere = elsewhere.services;
		const { registry } = elsewhere;
		this.#others = typeof registry === 'string' ? fileRegistry(registry) : registry;
		this.#unwarn = this.#others?.onFailure?.((reason) =>
			console.error(`The registry cannot be read, so the last known instances count. ${reason}`),
		);
		this.#unfollow = this.#others?.onChange?.(() => this.#write());
		mkdirSync(dirname(path), { recursive: true });
		this.#write();
	}

	/** Sets the addresses of a process; none while it does not run. */
	set(planned: Planned, addresses: readonly object[]): void {
		if (addresses.length === 0) this.#known.delete(planned);
		else this.#known.set(planned, addresses);
		this.#write();
	}

	[Symbol.dispose](): void {
		this.#unwarn?.();
		this.#unfollow?.();
		rmSync(this.path, { force: true });
	}

	#write(): void {
		const instances = new Map<string, readonly object[]>(
			this.#elsewhere.map((service) => [service, this.#others?.instancesOf(service) ?? []]),
		);
		for (const [{ group }, addresses] of this.#known) {
			for (const service of group.services)
				instances.set(service, [...(instances.get(service) ?? []), ...addresses]);
		}
		const text = JSON.stringify(Object.fromEntries(instances));
		writeFileSync(`${this.path}.new`, text, { mode: 0o600 });
		renameSync(`${this.path}.new`, this.path);
	}
}
