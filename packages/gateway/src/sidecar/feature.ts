import { type Feature, FlotillaError, type Service } from 'flotilla';
import { type FeatureInstance, type FeatureParts, feature } from 'flotilla/feature';
import { currentContext, requireDatabase } from 'flotilla/internal';
import {
	EventIntake,
	failedMessages,
	inboundMigration,
	type LogEvent,
	toCloudEvent,
} from 'flotilla/internal/connectors';
import { headersOf } from './handlers.ts';
import type { SidecarService, SidecarSettings } from './options.ts';
import type { Sidecar } from './sidecar.ts';

/** The environment of an external service. */
export interface SidecarEnvironment {
	readonly settings: SidecarSettings;
	readonly sidecarWith: (settings: SidecarSettings) => Pick<Sidecar, 'client'> & {
		readonly deliver: (event: LogEvent) => Promise<void>;
	};
}

/** The feature that connects external services with their servers. */
export const sidecars: Feature = feature({
	name: 'sidecars',
	migrations: [inboundMigration],
	create: (parts) => new Sidecars(parts),
});

class Sidecars implements FeatureInstance {
	readonly #parts: FeatureParts;
	readonly #settings = new Map<SidecarService, SidecarSettings>();
	readonly #intakes = new Map<string, EventIntake>();
	readonly #sidecars = new Map<string, Sidecar>();

	constructor(parts: FeatureParts) {
		this.#parts = parts;
	}

	environmentOf(service: Service): Pick<SidecarEnvironment, 'sidecarWith'> {
		const { app, limits } = this.#parts;
		const sidecar = () => this.#sidecars.get(service.contract.name) as Sidecar;
		return {
			sidecarWith: (settings) => {
				this.#settings.set(service as SidecarService, settings);
				return {
					get client() {
						return sidecar().client;
					},
					deliver: (event) => {
						const context = currentContext() as Parameters<typeof headersOf>[0];
						const headers = headersOf(context, limits.callTimeoutMs);
						const { json } = toCloudEvent(app.name, event);
						return sidecar().deliver(json, headers, limits.callTimeoutMs);
					},
				};
			},
		};
	}

	/** A simulation has no server, and must not load what starts one. */
	async load(): Promise<void> {
		if (this.#settings.size === 0) return;
		const { Sidecar } = await import('./sidecar.ts');
		const { host, telemetry, calls, directory, appDirectory = directory } = this.#parts;
		for (const [service, settings] of this.#settings) {
			const { name } = service.contract;
			const intake = this.#intakeOf(service);
			const sidecar = new Sidecar(service, {
				settings,
				clock: host.clock,
				dataDirectory: `${appDirectory}/${name}-server`,
				log: (level, message, fields) =>
					telemetry.log(level, message, { service: name, ...fields }),
				emit: (message) => intake.emit(message),
				invoke: (operation, input, options) => calls.invoke(operation, input, options),
			});
			this.#intakes.set(name, intake);
			this.#sidecars.set(name, sidecar);
		}
	}

	async start(): Promise<void> {
		for (const sidecar of this.#sidecars.values()) await sidecar.start();
		for (const intake of this.#intakes.values()) intake.start();
	}

	'~health'(): Readonly<Record<string, Promise<unknown>>> {
		return Object.fromEntries(
			[...this.#sidecars].map(([name, sidecar]) => [`server ${name}`, sidecar.checkHealth()]),
		);
	}

	async failedWork(): Promise<ReturnType<typeof failedMessages>> {
		return failedMessages(this.#intakes);
	}

	async close(): Promise<void> {
		await Promise.all([...this.#sidecars.values()].map((one) => one.close()));
		await Promise.all([...this.#intakes.values()].map((one) => one.close()));
	}

	#intakeOf({ contract, server }: SidecarService): EventIntake {
		const { units, host, telemetry, peers } = this.#parts;
		const unit = requireDatabase(units.get(contract.name), contract.name);
		const hasOutbox = server.options.outbox !== undefined;
		if (hasOutbox && unit.database.isSingleSession) {
			const message = `The server of '${contract.name}' cannot reach an outbox in PGlite. Set FLOTILLA_DATABASE to a PostgreSQL server.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
		const { instance } = peers;
		return new EventIntake({ contract, unit, host, telemetry, instance, hasOutbox });
	}
}
