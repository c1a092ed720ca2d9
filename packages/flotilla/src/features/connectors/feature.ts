import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import { FlotillaError, isFlotillaError } from '../../errors/flotilla-error.ts';
import type { BrokerClient } from '../../host/broker.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { requireDatabase } from '../../work/calling-context.ts';
import type { LogEvent } from '../events/model/event.ts';
import { toCloudEvent } from './cloud-event.ts';
import type { InboundService } from './definition.ts';
import { InboundReader } from './inbound-reader.ts';
import { Outage } from './outage.ts';

/** The feature that runs connectors. They share one client of the broker. */
export const connectors: Feature = feature({
	name: 'connectors',
	create: (parts) => new Brokers(parts),
});

class Brokers implements FeatureInstance {
	readonly #parts: FeatureParts;
	readonly #readers = new Map<string, InboundReader>();
	#opened: BrokerClient | undefined;
	#closed = false;

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		const { services, units, host, telemetry } = parts;
		const { instance } = parts.peers;
		const client = (): BrokerClient => this.#client();
		for (const { contract, inbound } of services.filter(
			(one): one is InboundService => 'inbound' in one,
		)) {
			const unit = requireDatabase(units.get(contract.name), contract.name);
			this.#readers.set(
				contract.name,
				new InboundReader({ inbound, unit, host, telemetry, client, instance }),
			);
		}
	}

	environmentOf({ contract: { name }, outbound }: Service): object {
		if (outbound === undefined) return {};
		const { app, telemetry } = this.#parts;
		const outage = new Outage(name, telemetry);
		const publish = async (event: LogEvent): Promise<void> => {
			try {
				await this.#client().publish(outbound.topic, toCloudEvent(app.name, event));
				outage.ended();
			} catch (cause) {
				// Only an event's own failure may park its key.
				if (isFlotillaError(cause, 'FLOTILLA_BODY_TOO_LARGE')) throw cause;
				if (!this.#closed) outage.failed(cause);
				const message = `The outbound connector '${name}' cannot publish: ${cause}`;
				throw new FlotillaError('FLOTILLA_UNAVAILABLE', message, { cause, effect: 'unknown' });
			}
		};
		return { publish };
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedMessages } = await import('./failed-messages.ts');
		return failedMessages(this.#readers);
	}

	async start(): Promise<void> {
		for (const inbound of this.#readers.values()) inbound.start();
	}

	async close(): Promise<void> {
		this.#closed = true;
		await Promise.all([...this.#readers.values(), this.#opened].map((one) => one?.close()));
	}

	#client(): BrokerClient {
		const { broker, telemetry } = this.#parts;
		if (this.#closed) throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'This process is stopping.');
		if (broker === undefined) {
			const message =
				"This process has no 'broker'. Configure one, such as nats({ servers }) of @flotilla/nats.";
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
		this.#opened ??= broker.open((facts) =>
			telemetry.log('info', 'connected to the broker', facts),
		);
		return this.#opened;
	}
}
