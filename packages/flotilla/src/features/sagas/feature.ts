import type { Administration } from '../../admin/administer.ts';
import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import type { Context } from '../../context/context.ts';
import { currentContext } from '../../context/current.ts';
import { ownerOf, type TenantOptions } from '../../context/tenant-ids.ts';
import { commandsByName } from '../../contract/commands-by-name.ts';
import { withSchema } from '../../database/migrations/current-schema.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { imported } from '../../host/lazy-import.ts';
import { checkNeeded } from '../../service/check-needed.ts';
import type { WithMiddleware } from '../../service/feature.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import type { SagaStreamOptions, SkippedTime } from '../../service/saga-control.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Feature } from '../../service/uses.ts';
import { fieldsOf, text, texts } from '../../transport/fields.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { boundMembers } from '../../work/bound-members.ts';
import { callingCommand, callingContext, requireDatabase } from '../../work/calling-context.ts';
import type { CommandRunner } from '../../work/command.ts';
import type { AdministeredSagas } from './admin/administration.ts';
import { livingSagas, livingSagasHandler } from './runner/living-sagas.ts';
import type { RunningService, ServiceSagas } from './runner/service-sagas.ts';
import { sagasMigrations } from './store/migrations.ts';
import { sagasSchema } from './store/schema.ts';

/** The sagas feature: `saga`, `sagaStatus`, `sagaResult`, `sagaStream`, and `t.startSaga`, `t.signal` and `t.cancelSaga`. */
export const sagas: Feature = feature({
	name: 'sagas',
	migrations: withSchema(sagasSchema, sagasMigrations),
	create: (parts) => new SagasFeature(parts),
});

class SagasFeature implements FeatureInstance {
	readonly handlers: Readonly<Record<string, PeerHandler>> = {
		[livingSagasHandler]: checkingPeer(async (body: Uint8Array, peer: Peer): Promise<string> => {
			const fields = fieldsOf(body);
			const service = text(fields, 'service');
			checkNeeded(peer, this.#parts.app, service);
			const ids = texts(fields, 'sagas').map((saga) => saga.slice(service.length + 1));
			const living = await this.#sagasOf(service).living(ids);
			return JSON.stringify(living.map((id) => `${service}/${id}`));
		}),
	};
	readonly #parts: FeatureParts;
	readonly #callers = new Map<string, CommandRunner | undefined>();
	readonly #implementations = new Map<
		string,
		Pick<RunningService, 'implementation' | 'withMiddleware'>
	>();
	/** Filled by `load`, for the services that have a database. */
	readonly #sagas = new Map<string, ServiceSagas>();
	#loading: Promise<void> | undefined;

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		for (const unit of parts.units.values())
			unit.hooks.add({ livingHolders: (holders) => livingSagas(holders, parts.peers) });
	}

	environmentOf({ contract }: Service, commands: CommandRunner | undefined): object {
		const { name } = contract;
		this.#callers.set(name, commands);
		const run = async (work: (s: unknown) => unknown): Promise<unknown> =>
			this.#sagasOf(name).run(callingCommand(name), work);
		return {
			saga: (work: (s: unknown) => unknown) => {
				const result = run(work);
				// Without this, a handler that forgets to await `saga` would end the process.
				result.catch(() => {});
				return result;
			},
			sagaStatus: async (id: string, options?: TenantOptions) =>
				this.#sagasOf(name).status(id, ownerOf(currentContext(), options)),
			sagaResult: boundMembers(
				commandsByName(contract),
				(command) => async (id: string, options?: TenantOptions) =>
					this.#sagasOf(name).result(
						command,
						{ id, whose: ownerOf(currentContext(), options) },
						awaitingContext(name, 'sagaResult'),
					),
			),
			sagaStream: boundMembers(
				commandsByName(contract),
				(command) => (id: string, options?: SagaStreamOptions) =>
					this.#sagasOf(name).stream(
						command,
						{ id, whose: ownerOf(currentContext(), options), token: options?.token },
						awaitingContext(name, 'sagaStream'),
					),
			),
		};
	}

	implemented(
		{ contract }: Service,
		implementation: AnyImplementation,
		withMiddleware: WithMiddleware,
	): void {
		this.#implementations.set(contract.name, { implementation, withMiddleware });
	}

	load(): Promise<void> {
		this.#loading ??= this.#load();
		return this.#loading;
	}

	async #load(): Promise<void> {
		const { services, units, host } = this.#parts;
		if (units.size === 0) return;
		const { ServiceSagas } = await imported(host.clock, import('./runner/service-sagas.ts'));
		for (const service of services) {
			const { name } = service.contract;
			const [unit, callers] = [units.get(name), this.#callers.get(name)];
			const implemented = this.#implementations.get(name);
			if (unit === undefined || callers === undefined || implemented === undefined) continue;
			this.#sagas.set(
				name,
				new ServiceSagas({ service, unit, callers, ...implemented }, this.#parts),
			);
		}
	}

	async admin(): Promise<Administration> {
		const { administerSagas } = await import('./admin/administration.ts');
		return administerSagas(await this.#administered());
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedSagas } = await import('./admin/administration.ts');
		return failedSagas(await this.#administered());
	}

	async #administered(): Promise<ReadonlyMap<string, AdministeredSagas>> {
		await this.load();
		return new Map([...this.#sagas].map(([service, sagas]) => [service, sagas.administered]));
	}

	'~skipSagaTime'(service: string, ms: number): Promise<SkippedTime> | undefined {
		return this.#sagas.get(service)?.skipTime(ms);
	}

	async start(): Promise<void> {
		for (const sagas of this.#sagas.values()) await sagas.check();
		for (const { resumer } of this.#sagas.values()) resumer.start();
	}

	async drain(): Promise<void> {
		for (const { resumer } of this.#sagas.values()) resumer.drain();
	}

	async close(): Promise<void> {
		await Promise.all([...this.#sagas.values()].map(({ resumer }) => resumer.close()));
	}

	/** Throws if the service has no database. */
	#sagasOf(service: string): ServiceSagas {
		requireDatabase(this.#parts.units.get(service), service);
		return this.#sagas.get(service) as ServiceSagas;
	}
}

function awaitingContext(service: string, member: 'sagaResult' | 'sagaStream'): Context {
	const context = callingContext(service, member);
	if (!context.inTransaction) return context;
	const message = `The service '${service}' awaited the ${member === 'sagaResult' ? 'result' : 'stream'} of a saga inside a transaction.`;
	throw new FlotillaError('FLOTILLA_TX_NESTED', message);
}
