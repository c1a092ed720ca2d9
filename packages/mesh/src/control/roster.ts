import { FlotillaError } from 'flotilla';
import { serviceName } from 'flotilla/internal';
import { meshLimits } from '../limits.ts';
import type { MeshInstance, Report } from './messages.ts';

/** The pod of Kubernetes from which a process has joined. */
export interface Pod {
	readonly name: string;
	readonly uid: string;
}

/** A process that has joined, with its last report. */
export interface Joined extends Omit<Report, 'calls' | 'meshTimeMs'> {
	readonly name: string;
	readonly services: readonly string[];
	/** The process that let it join, after the one that let that join. Absent if an operator or Kubernetes did. */
	readonly sponsors?: readonly string[] | undefined;
	readonly pod?: Pod | undefined;
}

/** The processes of a mesh, and its registry. Times are monotonic, so a wall clock that jumps removes no process. */
export class Roster {
	readonly #processes = new Map<string, Joined>();
	readonly #heardAtMs = new Map<string, number>();

	get all(): Joined[] {
		return [...this.#processes.values()];
	}

	/** @throws {FlotillaError} `FLOTILLA_UNAUTHENTICATED` */
	get(name: string): Joined {
		const process = this.#processes.get(name);
		if (process !== undefined) return process;
		const message = `The mesh has no process ${name}: it was removed, and needs a new join token.`;
		throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
	}

	/**
	 * Adds or updates a process.
	 *
	 * @throws {FlotillaError} `FLOTILLA_FORBIDDEN`: it registers a service of others. `FLOTILLA_OVERLOADED`
	 */
	heard(process: Joined, nowMs: number): void {
		const { name, services } = process;
		const before = this.#processes.get(name);
		if (before === undefined && this.#processes.size >= meshLimits.processes) {
			throw new FlotillaError(
				'FLOTILLA_OVERLOADED',
				`The mesh has ${meshLimits.processes} processes.`,
			);
		}
		for (const service of servedBy(process)) {
			if (!services.includes(service)) {
				const message = `${name} cannot register '${service}': its certificate names only ${services.join(', ')}.`;
				throw new FlotillaError('FLOTILLA_FORBIDDEN', message);
			}
			if (!servedBy(before).includes(service)) this.#makeRoom(service, nowMs);
		}
		this.restore(process, nowMs);
	}

	/** Adds a process from the disk. It counts as heard, because the control plane was the silent one. */
	restore(process: Joined, nowMs: number): void {
		this.#processes.set(process.name, process);
		this.#heardAtMs.set(process.name, nowMs);
	}

	remove(name: string): void {
		this.#processes.delete(name);
		this.#heardAtMs.delete(name);
	}

	silentMs({ name }: Joined, nowMs: number): number {
		return nowMs - (this.#heardAtMs.get(name) ?? nowMs);
	}

	silent(nowMs: number): Joined[] {
		return this.all.filter((one) => !this.#isHeard(one, nowMs));
	}

	/** A silent instance stays while one of its services has no other: its callers may still reach it. */
	instances(nowMs: number): MeshInstance[] {
		const heard = this.all.filter((one) => this.#isHeard(one, nowMs));
		const served = new Set(heard.flatMap(({ instance }) => instance?.serves ?? []));
		return this.all
			.filter(
				(one) =>
					this.#isHeard(one, nowMs) || one.instance?.serves.some((service) => !served.has(service)),
			)
			.flatMap(({ instance }) => instance ?? []);
	}

	#isHeard(process: Joined, nowMs: number): boolean {
		return this.silentMs(process, nowMs) < meshLimits.silenceMs;
	}

	/** Instances that have crashed must not keep out their successors. */
	#makeRoom(service: string, nowMs: number): void {
		const registered = this.all.filter((one) => servedBy(one).includes(service));
		if (registered.length < meshLimits.endpoints) return;
		const silent = registered.find((one) => !this.#isHeard(one, nowMs));
		if (silent === undefined) {
			throw new FlotillaError(
				'FLOTILLA_OVERLOADED',
				`'${service}' has ${meshLimits.endpoints} instances.`,
			);
		}
		this.#processes.set(silent.name, { ...silent, instance: null });
	}
}

function servedBy(process: Joined | undefined): readonly string[] {
	return process?.instance?.serves.map(serviceName) ?? [];
}
