import { CallContext } from '../../../call/call-context.ts';
import type { Context } from '../../../context/context.ts';
import {
	givenId,
	isUnstated,
	type Owner,
	ownerOf,
	type TenantOptions,
	tenantRequired,
} from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import type { TenantIds } from '../../../database/migrations/tenant-ids.ts';
import type { Nesting, Rewind } from '../../../database/session/savepoints.ts';
import { storableText } from '../../../errors/error-text.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { Limits } from '../../../limits.ts';
import type { SignalOutcome, StartedSaga } from '../../../service/saga-control.ts';
import { boundMembers } from '../../../work/bound-members.ts';
import type { FencedRun } from '../../../work/tenant-fence.ts';
import type { TransactionRun } from '../../../work/transaction-part.ts';
import { sagaLimits } from '../limits.ts';
import { type DeclaredSignals, queueOfSent } from '../model/declared-signals.ts';
import {
	checkName,
	checkSagaId,
	invalid,
	parentOption,
	storedInput,
} from '../model/input-checks.ts';
import { tenantOfShardedSaga } from '../model/start-rules.ts';
import type { OwnedSaga } from '../model/stored-saga.ts';
import { storedValue } from '../model/stored-value.ts';
import { compensateSagas } from '../store/interventions.ts';
import { signalSaga } from '../store/signals.ts';
import type { NewSaga, SagaStarter } from './start.ts';

export interface SagaTransactionParts {
	readonly database: Database;
	readonly starter: SagaStarter;
	readonly ids: TenantIds;
	/** The commands of the service, by name. */
	readonly commands: Readonly<Record<string, Operation>>;
	readonly signals: DeclaredSignals;
	/** Called when sagas can resume, here or in another process. */
	readonly wakeAll: () => void;
	readonly clock: Clock;
	readonly limits: Limits;
}

const startOptions = ['id', 'tenant', 'allTenants'];

interface StartOptions extends TenantOptions {
	readonly id?: string | undefined;
	readonly [parentOption]?: NewSaga['parent'];
}

/** Adds `t.startSaga`, `t.signal` and `t.cancelSaga` to one run of a transaction. They take effect in the order of their calls. */
export class SagaTransaction implements TransactionRun {
	readonly members: object;
	readonly #parts: SagaTransactionParts;
	readonly #context: Context;
	readonly #session: SqlSession;
	readonly #nesting: Nesting;
	readonly #fenced: FencedRun | undefined;
	readonly #started: OwnedSaga[] = [];
	/** Rejects if any call has failed, which then fails the transaction. */
	#last: Promise<unknown> | undefined;
	#wakes = false;
	#isClosed = false;

	constructor(
		parts: SagaTransactionParts,
		context: Context,
		session: SqlSession,
		nesting: Nesting,
		fenced: FencedRun | undefined,
	) {
		this.#fenced = fenced;
		this.#parts = parts;
		this.#context = context;
		this.#session = session;
		this.#nesting = nesting;
		this.members = {
			startSaga: boundMembers(
				parts.commands,
				(command) => (input: unknown, options?: StartOptions) =>
					this.#start(command, input, options),
			),
			signal: (id: string, name: string, data?: unknown, options?: TenantOptions) =>
				this.#signal(id, { name, data }, this.#ownerOf(options)),
			cancelSaga: (id: string, reason = 'it was cancelled.', options?: TenantOptions) =>
				this.#cancel(id, reason, this.#ownerOf(options)),
		};
	}

	async savepoint(): Promise<Rewind> {
		await this.#last;
		const { length } = this.#started;
		return async () => {
			await this.#last?.catch(() => {});
			this.#last = undefined;
			this.#started.length = length;
		};
	}

	write(): Promise<void> | undefined {
		this.#isClosed = true;
		return this.#last as Promise<void> | undefined;
	}

	committed(wasPrepared: boolean): void {
		for (const saga of this.#started) this.#parts.starter.committed(saga, wasPrepared);
		if (this.#wakes) this.#parts.wakeAll();
	}

	#ownerOf(options: TenantOptions | undefined): Owner {
		const whose = ownerOf(this.#context, options);
		this.#fenced?.name(tenantOfShardedSaga(this.#parts.database.name, whose));
		return whose;
	}

	#start(command: Operation, input: unknown, options: StartOptions = {}): Promise<StartedSaga> {
		const { starter, limits } = this.#parts;
		const subject = `The saga ${command.address} did not start`;
		if (
			typeof options !== 'object' ||
			Object.keys(options).some((name) => !startOptions.includes(name))
		)
			throw invalid(
				subject,
				'its options must be an object with at most `id`, `tenant` and `allTenants`',
			);
		const { id, [parentOption]: parent } = options;
		if (id !== undefined) checkSagaId(id, subject);
		const whose = this.#ownerOf(options);
		const wanted = { id, whose, command, parent, ...storedInput(command, input, limits, subject) };
		return this.#inTurn(subject, async () => {
			const { saga, isNew } = await starter.insert(this.#session, this.#context, wanted);
			if (isNew) this.#started.push(saga);
			// The journal of a parent has the stored id.
			return { id: parent === undefined ? (id ?? givenId(saga.id)) : saga.id, isNew };
		});
	}

	#signal(
		id: string,
		{ name: given, data = null }: { readonly name: string; readonly data: unknown },
		whose: Owner,
	): Promise<SignalOutcome> {
		const { database, clock, limits, starter, ids } = this.#parts;
		const subject = `The signal '${given}' was not sent`;
		checkSagaId(id, subject);
		checkName(given, subject);
		const value = storedValue(data, limits);
		const name = queueOfSent(this.#parts.signals, { name: given, data }, subject);
		return this.#inTurn(subject, async () => {
			const signal = { id: (await ids.resolve(this.#session, whose, id)).id, name, value };
			const outcome = await signalSaga(this.#session, signal, sharedNow(database, clock));
			// The saga that it waits for may be that of a tenant, which would never get it.
			if (outcome === 'early' && isUnstated(whose) && (await ids.hasTenants(this.#session)))
				throw tenantRequired(
					`${subject}: the saga '${id}' has not started, and tenants have sagas`,
				);
			if (outcome === 'early') starter.checkRoom(subject, 'sagas and early signals');
			this.#wakes ||= outcome === 'queued';
			return outcome;
		});
	}

	#cancel(id: string, reason: string, whose: Owner): Promise<boolean> {
		const subject = `The saga ${id} was not cancelled`;
		checkSagaId(id, subject);
		const context = this.#context;
		const isOwn = (whose.tenant ?? context.principal?.tenant) === context.principal?.tenant;
		if (
			isOwn &&
			context instanceof CallContext &&
			context.command?.isJournaled &&
			context.commandId === id
		)
			throw invalid(subject, 'a saga cannot cancel itself. Throw a declared error instead');
		const text = storableText(`${reason}`.slice(0, sagaLimits.errorLength));
		return this.#inTurn(subject, async () => {
			const now = sharedNow(this.#parts.database, this.#parts.clock);
			const found = await this.#parts.ids.resolve(this.#session, whose, id);
			const isCancelled = (await compensateSagas(this.#session, [found.id], text, now)).length > 0;
			this.#wakes ||= isCancelled;
			return isCancelled;
		});
	}

	#inTurn<T>(subject: string, work: () => Promise<T>): Promise<T> {
		if (this.#isClosed) {
			throw new FlotillaError('FLOTILLA_TX_CLOSED', `${subject}: its transaction had ended.`);
		}
		this.#nesting.noteWork();
		const result = this.#last === undefined ? work() : this.#last.then(work);
		// The caller need not await it.
		result.catch(() => {});
		this.#last = result;
		return result;
	}
}
