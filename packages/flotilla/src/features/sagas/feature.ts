import type { Administration } from '../../admin/administer.ts';
import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import type { Context } from '../../context/context.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { checkNeeded } from '../../service/check-needed.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { fieldsOf, text, texts } from '../../transport/fields.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { boundMembers } from '../../work/bound-members.ts';
import { callingCommand, callingContext, requireDatabase } from '../../work/calling-context.ts';
import type { CommandRunner } from '../../work/command.ts';
import { livingSagasHandler } from '../../work/saga-records.ts';
import type { AdministeredSagas } from './administration.ts';
import { sagasMigrations } from './migration.ts';
import { findLiving } from './saga-queue.ts';
import { readStatus } from './saga-results.ts';
import { ServiceSagas } from './service-sagas.ts';

/** The sagas feature: `saga`, `sagaStatus`, `sagaResult`, and `t.startSaga`, `t.signal` and `t.cancelSaga`. */
export const sagas: Feature = feature({
	name: 'sagas',
	migrations: sagasMigrations,
	create: (parts) => new SagasFeature(parts),
});

class SagasFeature implements FeatureInstance {
	readonly handlers: Readonly<Record<string, PeerHandler>> = {
		[livingSagasHandler]: checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const fields = fieldsOf(body);
			const service = text(fields, 'service');
			checkNeeded(peer, this.#parts.app, service);
			const { database } = this.#sagasOf(service);
			const ids = texts(fields, 'sagas').map((saga) => saga.slice(service.length + 1));
			const living = await database.snapshot((session) => findLiving(session, ids));
			return JSON.stringify(living.map((id) => `${service}/${id}`));
		}),
	};
	readonly #parts: FeatureParts;
	readonly #sagas = new Map<string, ServiceSagas>();

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		for (const service of parts.services) {
			const { name } = service.contract;
			const unit = parts.units.get(name);
			if (unit !== undefined) this.#sagas.set(name, new ServiceSagas(service, unit, parts));
		}
	}

	environmentOf({ contract: { name } }: Service, commands: CommandRunner | undefined): object {
		this.#sagas.get(name)?.serve(commands);
		const run = async (work: (s: unknown) => unknown): Promise<unknown> =>
			this.#sagasOf(name).run(callingCommand(name), work);
		return {
			saga: (work: (s: unknown) => unknown) => {
				const result = run(work);
				// Without this, a handler that forgets to await `saga` would end the process.
				result.catch(() => {});
				return result;
			},
			sagaStatus: async (id: string) =>
				this.#sagasOf(name).database.snapshot((session) => readStatus(session, id)),
			sagaResult: boundMembers(
				this.#sagas.get(name)?.handleParts.commands ?? {},
				(command) => async (id: string) =>
					this.#sagasOf(name).result(command, id, awaitingContext(name)),
			),
		};
	}

	implemented({ contract }: Service, implementation: AnyImplementation): void {
		this.#sagas.get(contract.name)?.implemented(implementation);
	}

	async admin(): Promise<Administration> {
		const { administerSagas } = await import('./administration.ts');
		return administerSagas(this.#administered());
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedSagas } = await import('./administration.ts');
		return failedSagas(this.#administered());
	}

	#administered(): ReadonlyMap<string, AdministeredSagas> {
		return new Map([...this.#sagas].map(([service, sagas]) => [service, sagas.administered]));
	}

	async start(): Promise<void> {
		for (const sagas of this.#sagas.values()) await sagas.check();
		for (const { keeper } of this.#sagas.values()) keeper.start();
	}

	async drain(): Promise<void> {
		for (const { keeper } of this.#sagas.values()) keeper.drain();
	}

	async close(): Promise<void> {
		await Promise.all([...this.#sagas.values()].map(({ keeper }) => keeper.close()));
	}

	/** Throws if the service has no database. */
	#sagasOf(service: string): ServiceSagas {
		requireDatabase(this.#parts.units.get(service), service);
		return this.#sagas.get(service) as ServiceSagas;
	}
}

function awaitingContext(service: string): Context {
	const context = callingContext(service, 'sagaResult');
	if (!context.inTransaction) return context;
	const message = `The service '${service}' awaited the result of a saga inside a transaction.`;
	throw new FlotillaError('FLOTILLA_TX_NESTED', message);
}
