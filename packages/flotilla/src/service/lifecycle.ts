import { backgroundContext } from '../context/background.ts';
import { runInContext } from '../context/current.ts';
import { TraceContext } from '../context/trace-context.ts';
import { stringOf } from '../errors/error-text.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { FeatureInstance } from './feature.ts';
import type { AnyImplementation, Service } from './service.ts';

export interface LifecycleParts {
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

interface Started {
	readonly service: string;
	readonly stop: AnyImplementation['stop'];
}

/** Calls `start` and `stop` of the services. The first feature: it starts before the others and closes after them. */
export class Lifecycle implements FeatureInstance {
	readonly #parts: LifecycleParts;
	readonly #implementations = new Map<string, AnyImplementation>();
	readonly #needs = new Map<string, readonly string[]>();
	readonly #started: Started[] = [];

	constructor(parts: LifecycleParts) {
		this.#parts = parts;
	}

	implemented({ contract, needs }: Service, implementation: AnyImplementation): void {
		this.#implementations.set(contract.name, implementation);
		this.#needs.set(
			contract.name,
			Object.values(needs).map(({ name }) => name),
		);
	}

	async start(): Promise<void> {
		for (const service of this.#implementations.keys()) await this.#start(service);
	}

	/** Starts a service once, after those of this process that it needs. In a cycle, the first one of the app is last. */
	async #start(service: string): Promise<void> {
		const implementation = this.#implementations.get(service);
		if (implementation === undefined) return;
		this.#implementations.delete(service);
		for (const needed of this.#needs.get(service) ?? []) await this.#start(needed);
		const { start, stop } = implementation;
		await this.#run(`the start of ${service}`, start);
		this.#started.push({ service, stop });
	}

	async close(): Promise<void> {
		for (const { service, stop } of this.#started.splice(0).reverse()) {
			try {
				await withinDrainTime(this.#run(`the stop of ${service}`, stop), this.#parts);
			} catch (error) {
				const fields = { service, error: stringOf(error) };
				this.#parts.telemetry.log('warn', 'a service did not stop properly', fields);
			}
		}
	}

	/** Runs a function of a service outside of any call, but so that it can read and call. */
	async #run(name: string, work: (() => unknown) | undefined): Promise<void> {
		if (work === undefined) return;
		const { host } = this.#parts;
		const context = backgroundContext(TraceContext.root(host.random));
		try {
			await runInContext(context, work, undefined, undefined);
		} catch (error) {
			host.onHandlerError?.(name, error);
			throw error;
		}
	}
}

/** Waits for something to stop. If it never does, it must not keep its process alive forever. */
export async function withinDrainTime(
	stopping: Promise<unknown>,
	{ host, limits: { drainMs } }: LifecycleParts,
): Promise<void> {
	const late = Promise.withResolvers<never>();
	const timer = host.clock.setTimer(drainMs, () =>
		late.reject(new Error(`it took more than ${drainMs} ms (limit 'drainMs')`)),
	);
	try {
		await Promise.race([stopping, late.promise]);
	} finally {
		timer.cancel();
	}
}
