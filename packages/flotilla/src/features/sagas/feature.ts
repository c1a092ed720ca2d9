import type { Administration } from '../../admin/administer.ts';
import type { AdministeredQueue } from '../../admin/administered-queue.ts';
import type { FailedWorkStores } from '../../admin/failed-work-store.ts';
import { uuidV7 } from '../../context/identifiers.ts';
import type { Schema } from '../../contract/schema.ts';
import { nearest } from '../../errors/nearest.ts';
import { checkNeeded } from '../../service/check-needed.ts';
import { type FeatureInstance, type FeatureParts, feature } from '../../service/feature.ts';
import { loggerOf } from '../../service/running-service.ts';
import type { Saga } from '../../service/saga.ts';
import type { AnyImplementation, Service } from '../../service/service.ts';
import type { Needs } from '../../service/transaction.ts';
import type { Feature } from '../../service/uses.ts';
import { fieldsOf, text, texts } from '../../transport/fields.ts';
import { checkingPeer, type PeerHandler } from '../../transport/handlers.ts';
import type { Peer } from '../../transport/incoming-request.ts';
import { callingCommand, requireDatabase } from '../../work/calling-context.ts';
import type { CommandRunner } from '../../work/command.ts';
import { problemOfRetryPolicy } from '../../work/retry-policy.ts';
import { livingSagasHandler } from '../../work/saga-records.ts';
import type { UnitOfWork } from '../../work/unit-of-work.ts';
import { jobLimits } from '../jobs/limits.ts';
import type { Attempt, StepOptions } from './attempt.ts';
import { sagasMigrations } from './migration.ts';
import type { SagaCommand } from './saga-calls.ts';
import { SagaCount } from './saga-count.ts';
import { SagaKeeper } from './saga-keeper.ts';
import { SagaOwners } from './saga-owners.ts';
import { SagaRunner } from './saga-runner.ts';
import { findLiving } from './saga-store.ts';
import { Signalling, sagasMessage } from './signalling.ts';
import { readTimeline } from './timeline.ts';

/** The sagas of one service. */
interface Sagas {
	readonly unit: UnitOfWork;
	readonly runner: SagaRunner;
	readonly keeper: SagaKeeper;
	/** The commands of the service, by address. */
	readonly commands: Map<string, SagaCommand>;
}

/** The sagas feature: `saga` and `t.signal`. */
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
			const { database } = requireDatabase(this.#sagas.get(service)?.unit, service);
			const ids = texts(fields, 'sagas').map((saga) => saga.slice(service.length + 1));
			const living = await database.snapshot((session) => findLiving(session, ids));
			return JSON.stringify(living.map((id) => `${service}/${id}`));
		}),
	};
	readonly #parts: FeatureParts;
	readonly #sagas = new Map<string, Sagas>();

	constructor(parts: FeatureParts) {
		this.#parts = parts;
		for (const [service, unit] of parts.units) this.#sagas.set(service, this.#open(service, unit));
	}

	environmentOf({ contract: { name } }: Service, commands: CommandRunner | undefined): object {
		const sagas = this.#sagas.get(name);
		sagas?.runner.serve(commands);
		const run = async (work: (s: unknown) => unknown): Promise<unknown> => {
			requireDatabase(sagas?.unit, name);
			const call = callingCommand(name);
			const attempt = sagas?.runner.attemptOf(call);
			if (attempt === undefined) return sagas?.runner.begin(call);
			call.command?.on('orchestrate');
			return work(handleOf(attempt));
		};
		return {
			saga: (work: (s: unknown) => unknown) => {
				const result = run(work);
				// Without this, a handler that forgets to await `saga` would end the process.
				result.catch(() => {});
				return result;
			},
			timelineOf: async (id: string) =>
				requireDatabase(sagas?.unit, name).database.snapshot((session) =>
					readTimeline(session, id),
				),
		};
	}

	implemented({ contract }: Service, { commands = {} }: AnyImplementation): void {
		for (const operation of contract.operations.values()) {
			const handler = commands[operation.name];
			if (operation.kind !== 'command' || handler === undefined) continue;
			this.#sagas.get(contract.name)?.commands.set(operation.address, { operation, handler });
		}
	}

	async admin(): Promise<Administration> {
		const { administerSagas } = await import('./administration.ts');
		return administerSagas(this.#administered());
	}

	async failedWork(): Promise<FailedWorkStores> {
		const { failedSagas } = await import('./administration.ts');
		return failedSagas(this.#administered());
	}

	#administered(): ReadonlyMap<string, AdministeredQueue> {
		const { clock } = this.#parts.host;
		const queues = [...this.#sagas].map(
			([
				service,
				{
					unit: { database },
					keeper,
				},
			]) => {
				const wake = (): void => {
					keeper.wake();
					database.notify(sagasMessage);
				};
				return [service, { database, clock, wake }] as const;
			},
		);
		return new Map(queues);
	}

	async start(): Promise<void> {
		for (const { keeper } of this.#sagas.values()) keeper.start();
	}

	async drain(): Promise<void> {
		for (const { keeper } of this.#sagas.values()) keeper.drain();
	}

	async close(): Promise<void> {
		await Promise.all([...this.#sagas.values()].map(({ keeper }) => keeper.close()));
	}

	#open(service: string, unit: UnitOfWork): Sagas {
		const { host, telemetry, peers, limits } = this.#parts;
		const { database } = unit;
		const owner = `${peers.instance}/${uuidV7(host.clock, host.random)}`;
		const log = loggerOf(telemetry, service);
		const commands = new Map<string, SagaCommand>();
		const count = new SagaCount({ database, clock: host.clock, telemetry, commands, log, limits });
		const wake = (): void => keeper.wake();
		const owners = database.shared
			? new SagaOwners({
					database,
					clock: host.clock,
					name: owner,
					leaseMs: limits.leaseMs,
					isBusy: (): boolean => keeper.isBusy,
				})
			: undefined;
		const runner = new SagaRunner({
			unit,
			owner,
			owners,
			host,
			log,
			count,
			commands,
			released: wake,
			spans: telemetry.spans,
			telemetry,
		});
		const parts = {
			database,
			owner,
			owners,
			runner,
			count,
			commands,
			clock: host.clock,
			log,
			limits,
		};
		const keeper: SagaKeeper = new SagaKeeper(parts);
		unit.join(new Signalling(unit, host.clock, wake));
		return { unit, runner, keeper, commands };
	}
}

/** The handle `s` of the code of a saga. */
function handleOf(attempt: Attempt): Saga<unknown, Needs> {
	const waited = async (
		name: string,
		schema: Schema,
		{ timeoutMs = Number.POSITIVE_INFINITY }: { readonly timeoutMs?: number } = {},
	): Promise<unknown> => {
		const problemOf = async (data: unknown): Promise<string | undefined> =>
			(await schema['~standard'].validate(data)).issues?.[0]?.message;
		const data = await attempt.wait(name, checkedMs(timeoutMs), problemOf);
		if (data === undefined) return undefined;
		const result = await schema['~standard'].validate(data);
		if (result.issues === undefined) return result.value;
		throw new TypeError(`The signal '${name}' no longer matches: ${result.issues[0]?.message}`);
	};
	return {
		step: (name: string, run: () => unknown, options?: StepOptions) =>
			attempt.step(name, run, checkedOptions(name, options)),
		tx: (name: string, work: (t: unknown) => unknown, options?: StepOptions) =>
			attempt.transaction(name, work, checkedOptions(name, options)),
		wait: waited,
		sleep: async (ms: number) => {
			await attempt.sleep(checkedMs(ms));
		},
	} as never;
}

/** A misspelled `compensate` would leave the step in effect. */
function checkedOptions(step: string, options: StepOptions = {}): StepOptions {
	const known = ['compensate', 'retry'];
	const unknown = Object.keys(options).find((name) => !known.includes(name));
	const problem =
		unknown === undefined
			? problemOfRetryPolicy(options.retry)
			: `it has no option \`${unknown}\`; the nearest is \`${nearest(unknown, known)}\``;
	if (problem === undefined) return options;
	throw new TypeError(`The step '${step}' did not run: ${problem}.`);
}

/** Rounds up, because the database holds whole milliseconds. */
function checkedMs(ms: number): number {
	if (ms >= 0 && (ms <= jobLimits.delayMaxMs || ms === Number.POSITIVE_INFINITY))
		return Math.ceil(ms);
	throw new TypeError(`A saga was to wait for ${ms} ms, but may wait for 0 to 10 years.`);
}
