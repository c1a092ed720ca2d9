import type { Gauge } from '../../telemetry/series.ts';
import type { Telemetry } from '../../telemetry/telemetry.ts';

/** Reports the start and the end of a time in which a connector cannot work, but not each attempt. */
export class Outage {
	readonly #service: string;
	readonly #telemetry: Telemetry;
	readonly #stalled: Gauge;
	#reason: string | undefined;

	constructor(service: string, telemetry: Telemetry) {
		this.#service = service;
		this.#telemetry = telemetry;
		const help = 'Whether the last attempt of a connector failed.';
		this.#stalled = telemetry.metrics.gauge('flotilla.broker.stalled', help, { service });
	}

	failed(cause: unknown): void {
		const error = String(cause);
		if (error === this.#reason) return;
		this.#reason = error;
		this.#stalled.value = 1;
		this.#telemetry.log('warn', 'a connector is stalled', { service: this.#service, error });
	}

	ended(): void {
		if (this.#reason === undefined) return;
		this.#reason = undefined;
		this.#stalled.value = 0;
		this.#telemetry.log('info', 'a connector is no longer stalled', {
			service: this.#service,
		});
	}
}
