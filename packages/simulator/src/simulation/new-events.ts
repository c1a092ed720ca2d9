import type { App } from 'flotilla';
import { lastingAddress } from 'flotilla/internal';
import type { ReadRows } from '../kernel/assertions.ts';

type Service = App['services'][number];

interface Subscription {
	readonly subscriber: string;
	readonly emitter: string;
	/** The address of the event: `orders@1/refunded`. */
	readonly event: string;
}

/** Checks that the events which a new version adds reach the services that subscribe to them in that version. */
export class NewEvents {
	readonly #old: App;
	readonly #subscriptions = new Map<string, Subscription>();

	constructor(old: App) {
		this.#old = old;
	}

	/** Wraps the new version of the app: only a service that starts reveals its subscriptions. */
	watched(app: App): App {
		const services = app.services.map((service) => ({
			...service,
			implement: (environment: never) => {
				const implementation = service.implement(environment);
				for (const [need, handlers] of Object.entries(implementation.on ?? {})) {
					for (const name of Object.keys(handlers ?? {})) this.#add(service, need, name);
				}
				return implementation;
			},
		}));
		return { ...app, services };
	}

	/** @throws {Error} An event has not taken effect in a subscriber. */
	check(rowsOf: (service: string) => ReadRows): void {
		for (const { subscriber, emitter, event } of this.#subscriptions.values()) {
			const records = rowsOf(subscriber)`
				select key from flotilla_once where scope = ${`event ${lastingAddress(event)}`}`;
			const seen = new Set(records.map(({ key }) => key));
			const emitted = rowsOf(emitter)`
				select id, ordering_key from flotilla_log where event = ${event} order by entry`;
			const lost = emitted.find(({ id }) => !seen.has(id));
			if (lost === undefined) continue;
			throw new Error(`${event} with the key '${lost.ordering_key}' has not reached ${subscriber}`);
		}
	}

	#add({ contract, needs }: Service, need: string, name: string): void {
		const type = needs[need]?.events.get(name);
		const emitter = this.#old.services.find((one) => one.contract.name === type?.service);
		if (type?.reach !== 'durable' || emitter?.migrations === undefined) return;
		if (emitter.contract.events.get(name)?.address === type.address) return;
		const subscription = { subscriber: contract.name, emitter: type.service, event: type.address };
		this.#subscriptions.set(`${contract.name} ${type.address}`, subscription);
	}
}
