import type { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import { currentContext } from '../../../context/current.ts';
import { uuidV7 } from '../../../context/identifiers.ts';
import { type Owner, ownerOf, tenantOfId } from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { TenantIds } from '../../../database/migrations/tenant-ids.ts';
import { separateReads } from '../../../database/session/single-statement.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { FeatureParts, WithMiddleware } from '../../../service/feature.ts';
import { loggerOf } from '../../../service/running-service.ts';
import type { SagaBatch, SagaStatus, SkippedTime } from '../../../service/saga-control.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import type { AnyImplementation, Service } from '../../../service/service.ts';
import { StoredCommands } from '../../../service/stored-commands.ts';
import type { CommandRunner } from '../../../work/command.ts';
import type { DeferredResults } from '../../../work/deferred-results.ts';
import type { TenantFence } from '../../../work/tenant-fence.ts';
import type { UnitOfWork } from '../../../work/unit-of-work.ts';
import { Workers } from '../../../work/workers.ts';
import type { AdministeredSagas } from '../admin/administration.ts';
import { isSagaId } from '../model/input-checks.ts';
import { tenantOfShardedSaga } from '../model/start-rules.ts';
import type { BegunSaga } from '../model/stored-saga.ts';
import { CodeVersions } from '../store/code-versions.ts';
import { sagaIds } from '../store/earlier-ids.ts';
import { findLiving } from '../store/idle-sagas.ts';
import { terminateSagas } from '../store/interventions.ts';
import { type CallerRecord, callerKeyOf } from '../store/respond.ts';
import { skipTime } from '../store/skip-time.ts';
import { readStatus } from '../store/status.ts';
import { awaitResult, endKey, sagaNotFound } from './await-result.ts';
import { SagaCount } from './count.ts';
import { checkSagasAtStart } from './deploy-check.ts';
import { followStream, streamKey, streamPrefix } from './follow-stream.ts';
import { type Attempts, type HandleParts, handlePartsOf, orchestrate } from './handle.ts';
import { SagaRecorder } from './record.ts';
import { SagaResumer } from './resume.ts';
import { SagaRunner } from './run.ts';
import { SagaStarter } from './start.ts';
import { behindMiddleware } from './start-middleware.ts';
import { sagaCommandsOf } from './step-calls.ts';
import { SagaTransaction } from './transaction-members.ts';

/** Notifies the other processes of a database about sagas that can resume. */
const sagasMessage = 'sagas';

/** A service that has a database, after its implementation was created. */
export interface RunningService {
	readonly service: Service;
	readonly unit: UnitOfWork;
	/** Runs its commands, which wait for their sagas. */
	readonly callers: CommandRunner;
	readonly implementation: AnyImplementation;
	readonly withMiddleware: WithMiddleware;
}

/**
 * The sagas of one service in this process. A saga passes through these files:
 *
 * 1. `start.ts` inserts it.
 * 2. `run.ts` runs its code, in an `attempt.ts`, until it ends, fails or waits.
 * 3. `record.ts` stores what `decide` makes of that.
 * 4. `resume.ts` takes it again when it is due or its worker has died, and continues with 2.
 */
export class ServiceSagas {
	readonly resumer: SagaResumer;
	readonly administered: AdministeredSagas;
	readonly #database: Database;
	readonly #fence: TenantFence | undefined;
	readonly #ids: TenantIds;
	readonly #results: DeferredResults;
	readonly #handleParts: HandleParts;
	readonly #starter: SagaStarter;
	readonly #attempts: Attempts = new WeakMap();
	readonly #checkParts: Parameters<typeof checkSagasAtStart>[1];

	constructor(running: RunningService, parts: FeatureParts) {
		const { service, unit, callers, implementation, withMiddleware } = running;
		const { host, telemetry, peers, limits, calls } = parts;
		const { database, cipher } = unit;
		const { clock } = host;
		const log = loggerOf(telemetry, service.contract.name);
		const commands = sagaCommandsOf(service, implementation);
		const attempts = this.#attempts;
		const versions = new CodeVersions(database, clock, parts.codeVersion);
		const ids = new TenantIds(sagaIds, database);
		const common = {
			versions,
			ids,
			database,
			cipher,
			host,
			clock,
			telemetry,
			log,
			limits,
			commands,
			attempts,
		};
		const workers = new Workers({
			database,
			clock,
			group: 'sagas',
			id: `${peers.instance}/${uuidV7(clock, host.random)}`,
			leaseMs: limits.leaseMs,
			onDemand: { isBusy: () => this.resumer.isBusy },
		});
		const released = (): void => this.resumer.wake();
		const onStreamed = (id: string): void => {
			this.#results.recorded(streamKey(id));
			database.notify(streamKey(id).key);
		};
		const count = new SagaCount(common);
		const recorder = new SagaRecorder({
			...common,
			onStreamed,
			onEnded: (...ended) => this.#ended(...ended),
			onFailed: (saga) => {
				if (saga.caller) this.#results.recorded(callerKeyOf(saga, saga.caller, host.crypto));
			},
		});
		const runner = new SagaRunner({
			...common,
			commands: behindMiddleware(commands, attempts, withMiddleware),
			unit,
			recorder,
			calls,
			needed: new StoredCommands(parts.app, Object.values(service.needs)),
			spans: telemetry.spans,
			telemetry,
			released,
			onStreamed,
			drained: () => this.#results.leave(),
		});
		const owned = { ...common, workers, runner, count };
		const starter = new SagaStarter({ ...owned, callers, recorder, released });
		this.#database = database;
		this.#fence = unit.fence;
		this.#ids = ids;
		this.#results = callers.deferredResults;
		this.#results.findFailure = (call) => starter.findFailure(call);
		this.resumer = new SagaResumer({ ...owned, starter, version: service.contract.version });
		this.#handleParts = handlePartsOf(service, limits);
		this.#starter = starter;
		this.#checkParts = common;
		const wakeAll = (): void => {
			released();
			database.notify(sagasMessage);
		};
		this.administered = {
			database,
			clock,
			terminate: (session, ids, reason) =>
				terminateSagas(session, ids, reason, recorder.responseParts),
			wake: () => {
				wakeAll();
				this.#results.recheckAll();
			},
		};
		const { commands: byName, signals } = this.#handleParts;
		const ofTransactions = { ...common, starter, commands: byName, signals, wakeAll };
		unit.join({
			begin: (context, session, _t, nesting, fenced) =>
				new SagaTransaction(ofTransactions, context, session, nesting, fenced),
		});
		database.onNotify((message) => {
			// An empty message means that any other one may have been lost.
			if (message === sagasMessage || message === '') released();
			else if (message.startsWith(streamPrefix))
				this.#results.recorded(streamKey(message.slice(streamPrefix.length)));
		});
	}

	/** See `checkSagasAtStart`. */
	check(): Promise<void> {
		return checkSagasAtStart(this.#database, this.#checkParts);
	}

	/** Implements `saga`: a caller begins one, and an attempt runs its code. */
	run(call: CallContext, work: (s: unknown) => unknown): unknown {
		const current = this.#attempts.get(call);
		if (current !== undefined) return orchestrate(call, current, work, this.#handleParts);
		if (this.#fence !== undefined) tenantOfShardedSaga(call.service, ownerOf(call));
		return this.#starter.beginCall(call);
	}

	/** Implements `sagaResult`. */
	async result(
		command: Operation,
		{ id, whose }: { readonly id: string; readonly whose: Owner },
		context: Context,
	): Promise<unknown> {
		if (!isSagaId(id)) throw sagaNotFound(command, id);
		return this.#onShardOf(whose, context, async () => {
			const found = await this.#ids.resolve(separateReads(this.#database), whose, id);
			return awaitResult(this.#handleParts.versions.get(command.name) as ServedVersions, found.id, {
				database: this.#database,
				results: this.#results,
				cipher: this.#checkParts.cipher,
				context,
			});
		});
	}

	/** Implements `sagaStream`. */
	async *stream(
		command: Operation,
		{
			id,
			whose,
			token,
		}: { readonly id: string; readonly whose: Owner; readonly token?: string | undefined },
		context: Context,
	): AsyncGenerator<SagaBatch<unknown>> {
		if (command.pieces === undefined)
			throw new TypeError(`${command.address} has no stream, because it declares no \`pieces\`.`);
		if (!isSagaId(id)) throw sagaNotFound(command, id, context);
		const read = <T>(work: (session: SqlSession) => Promise<T>): Promise<T> =>
			this.#onShardOf(whose, context, () => this.#database.snapshot(work));
		const found = await read((session) => this.#ids.resolve(session, whose, id));
		const parts = { read, results: this.#results, cipher: this.#checkParts.cipher, context };
		yield* followStream(command, { id: found.id, token }, parts);
	}

	/** See `skipTime`. */
	async skipTime(ms: number): Promise<SkippedTime> {
		const { database, clock } = this.administered;
		const skipped = await database.transaction(
			(session) => skipTime(session, ms, sharedNow(database, clock)),
			'read-committed',
		);
		if (skipped.skippedMs > 0) this.administered.wake();
		return skipped;
	}

	/** Implements `sagaStatus`. */
	async status(id: string, whose: Owner): Promise<SagaStatus | undefined> {
		if (!isSagaId(id)) return undefined;
		return this.#onShardOf(whose, currentContext(), () =>
			this.#database.snapshot(async (session) =>
				readStatus(session, (await this.#ids.resolve(session, whose, id)).id),
			),
		);
	}

	/** See `findLiving`. */
	living(ids: readonly string[]): Promise<readonly string[]> {
		const find = () => this.#database.snapshot((session) => findLiving(session, ids));
		const fence = this.#fence;
		if (fence === undefined) return find();
		const tenants = [...new Set(ids.map(tenantOfId))];
		return tenants.reduce((read, tenant) => () => fence.about(tenant, read), find)();
	}

	#onShardOf<T>(whose: Owner, context: Context | undefined, read: () => Promise<T>): Promise<T> {
		if (this.#fence === undefined) return read();
		const tenant = tenantOfShardedSaga(this.#database.name, whose);
		if (context === undefined) return this.#fence.about(tenant, read);
		return this.#fence.aboutNamed(context, tenant, read);
	}

	/** Wakes those in this process that wait for a saga. */
	#ended({ id, parent }: BegunSaga, caller: CallerRecord | undefined): void {
		if (caller !== undefined) this.#results.recorded(caller.key, caller.record);
		this.#results.recorded(endKey(id));
		if (parent !== undefined) this.resumer.wake();
	}
}
