import { reportFailure } from '../../../admin/failed-work.ts';
import type { CallContext } from '../../../call/call-context.ts';
import { digestOf } from '../../../call/input-digest.ts';
import type { Context } from '../../../context/context.ts';
import { uuidV7 } from '../../../context/identifiers.ts';
import { addressIn, lastingAddress, reservedKeyPrefix } from '../../../context/identity.ts';
import { originOf } from '../../../context/origin.ts';
import { type Owner, principalFor } from '../../../context/tenant-ids.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { checkNow } from '../../../contract/schema.ts';
import { schemaVersionOf } from '../../../contract/upcast.ts';
import { isFixedPoint } from '../../../contract/wire-form.ts';
import type { ResolvedId, TenantIds } from '../../../database/migrations/tenant-ids.ts';
import { runTag } from '../../../database/session/reading.ts';
import { separateReads } from '../../../database/session/single-statement.ts';
import { FlotillaError } from '../../../errors/flotilla-error.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import type { Limits } from '../../../limits.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import type { CommandRunner } from '../../../work/command.ts';
import type { Workers } from '../../../work/workers.ts';
import type { NextInput } from '../model/saga.ts';
import { checkMayStartSaga } from '../model/start-rules.ts';
import type { BegunSaga, OwnedSaga } from '../model/stored-saga.ts';
import { claimEarlierId, contestedSignals, failContested } from '../store/earlier-ids.ts';
import { checkSameCommand, insertSaga } from '../store/insert.ts';
import { deleteEndedSaga } from '../store/rows.ts';
import { readFailure } from '../store/status.ts';
import type { SagaCount } from './count.ts';
import type { SagaRecorder } from './record.ts';
import type { SagaRunner } from './run.ts';
import type { SagaCommand } from './step-calls.ts';

export interface SagaStarterParts {
	readonly workers: Workers;
	readonly callers: Pick<CommandRunner, 'delegate' | 'formsOf'>;
	/** By lasting address. */
	readonly commands: ReadonlyMap<string, SagaCommand>;
	readonly runner: SagaRunner;
	readonly database: Database;
	readonly ids: TenantIds;
	readonly recorder: Pick<SagaRecorder, 'now'>;
	readonly count: Pick<SagaCount, 'unfinished' | 'expected'>;
	/** Called when a new saga must be taken from the database. */
	readonly released: () => void;
	readonly host: Host;
	readonly telemetry: Telemetry;
	readonly limits: Limits;
}

/** A saga that a transaction starts. */
export interface NewSaga extends NextInput {
	/** As its starter has given it. */
	readonly id: string | undefined;
	readonly whose: Owner;
	readonly command: Operation;
	readonly parent?: Pick<BegunSaga, 'id' | 'run' | 'depth'> | undefined;
}

/** How long the resumer leaves a new saga alone while the result of its COMMIT is unknown. */
const commitTimeoutMs = 5_000;

/** After a start has found its id taken, so many further ones of the command expect that too. */
const cautiousStarts = 1_000;

/** Starts sagas. This instance owns a new one at once if it can, so that its first step follows the commit directly. */
export class SagaStarter {
	readonly #parts: SagaStarterParts;
	/** When the sagas were inserted whose COMMIT is in flight: others may see them before this instance runs them. */
	readonly #uncommitted = new Map<string, number>();
	/** By address of the command. */
	readonly #cautious = new Map<string, number>();
	/** The new sagas that have failed at their start. */
	readonly #contested = new WeakSet<OwnedSaga>();

	constructor(parts: SagaStarterParts) {
		this.#parts = parts;
	}

	/** Whether a saga is about to run here. */
	get isBusy(): boolean {
		this.#forgetOverdue();
		return this.#uncommitted.size > 0;
	}

	isStarting(id: string): boolean {
		this.#forgetOverdue();
		return this.#uncommitted.has(id);
	}

	/** Makes a call of a command a saga. Always rejects, because the handler must end: the saga provides the result. */
	async beginCall(call: CallContext): Promise<never> {
		const { workers, recorder, limits, host } = this.#parts;
		const { operation, idempotencyKey, depth } = call;
		checkMayStartSaga(call);
		this.checkRoom(`${operation.address} did not begin`);
		const input = JSON.stringify(call.sent.input) ?? '';
		if (input.length > limits.sagaInputLength) {
			const message = `${operation.address} did not begin: its input has ${input.length} characters, more than ${limits.sagaInputLength} (limit 'sagaInputLength').`;
			const details = { operation: operation.address };
			throw new FlotillaError('FLOTILLA_INPUT_INVALID', message, { details });
		}
		const found = await this.#idOf(call);
		const { id } = found;
		await workers.enter();
		const { inputDigest, ...forms } = this.#parts.callers.formsOf(call);
		const stored = this.#asSent(call, inputDigest) ?? {
			...this.#versionsOf(operation),
			...(this.#completed(call) ?? { input, schemaVersion: call.sent.schemaVersion }),
		};
		const begun = { id, ...stored, context: originOf(call), depth, idempotencyKey };
		const caller = { ...forms, origin: call.origin };
		const saga = owned({ ...begun, caller, run: 1 }, workers.name);
		this.#uncommitted.set(id, host.clock.monotonicMs());
		let isNew = false;
		try {
			await this.#parts.callers.delegate(call, async (t) => {
				if (found.isContested) await claimEarlierId(t, id, found.tenant);
				isNew = await insertSaga(t, saga, { now: recorder.now, isExpectedNew: true });
				if (isNew) return;
				// The record of an earlier call has expired. Its saga may have ended, or still run.
				await deleteEndedSaga(t, id);
				isNew = await insertSaga(t, saga, { now: recorder.now, isExpectedNew: false });
			});
		} finally {
			this.#uncommitted.delete(id);
		}
		if (isNew) this.#parts.runner.run({ saga, entries: [] });
		throw new FlotillaError('FLOTILLA_CANCELLED', 'The saga provides the result of the command.');
	}

	/** The error for a call whose saga waits for an operator; `undefined` if it does not. */
	async findFailure(call: CallContext): Promise<FlotillaError | undefined> {
		const { id } = await this.#idOf(call);
		const reason = await readFailure(separateReads(this.#parts.database), id);
		if (reason === undefined) return undefined;
		const { address } = call.operation;
		const message = `The saga ${call.commandId} of ${address} has failed, and waits for an operator: ${reason}`;
		return new FlotillaError('FLOTILLA_SAGA_FAILED', message, { details: { operation: address } });
	}

	async #idOf({ principal, commandId }: CallContext): Promise<ResolvedId> {
		const { ids, database } = this.#parts;
		const whose = { tenant: principal?.tenant, isStated: true };
		const found = await ids.resolve(separateReads(database), whose, commandId);
		// The id of a command derives from its caller, so no other tenant has it.
		return found.isContested ? { ...found, id: commandId } : found;
	}

	/**
	 * Inserts a saga in a transaction. Call `committed` after that.
	 *
	 * @returns `isNew` is false if the command already has a saga with this id.
	 */
	async insert(
		session: SqlSession,
		context: Context,
		wanted: NewSaga,
	): Promise<{ readonly saga: OwnedSaga; readonly isNew: boolean }> {
		const { recorder, host, ids } = this.#parts;
		const { id, whose } = wanted;
		const { address } = wanted.command;
		// Parents that fill the limit end only when their children have.
		if (wanted.parent === undefined) this.checkRoom(`${address} did not begin`);
		const found = id === undefined ? undefined : await ids.resolve(session, whose, id);
		const made = this.#sagaOf(context, { ...wanted, id: found?.id });
		const saga = found?.isContested ? { ...made, worker: '' } : made;
		const cautious = this.#cautious.get(address) ?? 0;
		const options = { now: recorder.now, isExpectedNew: cautious === 0 && !found?.isContested };
		const isNew = await insertSaga({ run: runTag(session) }, saga, options);
		this.#cautious.set(address, isNew ? Math.max(0, cautious - 1) : cautiousStarts);
		if (isNew && found?.isContested) {
			await failContested(session, saga.id);
			this.#contested.add(saga);
		}
		if (!isNew) await checkSameCommand(session, saga);
		else if (saga.worker !== '') {
			this.#forgetOverdue();
			this.#uncommitted.delete(saga.id);
			this.#uncommitted.set(saga.id, host.clock.monotonicMs());
		}
		return { saga, isNew };
	}

	/** Runs a saga that `insert` has made. @param wasPrepared Whether other transactions may have changed it since. */
	committed(saga: OwnedSaga, wasPrepared: boolean): void {
		if (this.#contested.has(saga)) {
			const { telemetry, database } = this.#parts;
			reportFailure(telemetry, database.name, {
				kind: 'saga',
				id: saga.id,
				name: saga.operation,
				state: 'failed',
				attempts: 0,
				error: contestedSignals,
			});
		}
		const isAwaited = this.#uncommitted.delete(saga.id);
		if (isAwaited && !wasPrepared) this.#parts.runner.run({ saga, entries: [] });
		else this.#parts.released();
	}

	/** @throws {FlotillaError} `FLOTILLA_OVERLOADED` */
	checkRoom(subject: string, counts: 'sagas' | 'sagas and early signals' = 'sagas'): void {
		const { count, limits } = this.#parts;
		const expected = counts === 'sagas' ? 0 : count.expected;
		if (count.unfinished + expected < limits.pendingSagas) return;
		const message = `${subject}: this service has ${limits.pendingSagas} unfinished sagas (limit 'pendingSagas').`;
		throw new FlotillaError('FLOTILLA_OVERLOADED', message);
	}

	/** An input that was converted from an older version is stored as it was sent, so that a rollback can continue the saga. */
	#asSent(
		{ operation, forwarding }: CallContext,
		inputDigest: string,
	): Pick<BegunSaga, 'operation' | 'input' | 'schemaVersion' | 'inputDigest'> | undefined {
		if (forwarding === undefined) return undefined;
		const { version, sent } = forwarding;
		if (version >= (this.#versionsOf(operation).since ?? version)) return undefined;
		const input = JSON.stringify(sent.input) ?? '';
		const { schemaVersion } = sent;
		return { operation: addressIn(version, operation.address), input, schemaVersion, inputDigest };
	}

	/** The input of a call with its defaults, if its schema has any. */
	#completed(
		call: CallContext,
	): Pick<BegunSaga, 'input' | 'schemaVersion' | 'inputDigest'> | undefined {
		const { operation, input, sent } = call;
		if (!operation.input?.transforms) return undefined;
		const checked = checkNow(operation.input, input);
		if (checked.issues !== undefined || !isFixedPoint(operation.input, checked.value))
			return undefined;
		const json = JSON.stringify(checked.value);
		const inputDigest = digestOf(sent.input, call, this.#parts.host.crypto);
		return { input: json, schemaVersion: schemaVersionOf(operation), inputDigest };
	}

	#sagaOf(context: Context, wanted: NewSaga): OwnedSaga {
		const { id, whose, command, input, schemaVersion, parent } = wanted;
		const principal = principalFor(context, whose, command.service);
		const { workers, runner, host, ids } = this.#parts;
		const unique = uuidV7(host.clock, host.random);
		const saga = {
			id: id ?? ids.fresh(whose.tenant, unique),
			...this.#versionsOf(command),
			input,
			schemaVersion,
			context: originOf({ trace: context.trace, principal }),
			depth: parent === undefined ? 0 : parent.depth + 1,
			idempotencyKey: `${reservedKeyPrefix}saga:${unique}`,
			run: 1,
			parent,
		};
		const hasRoom = runner.isOpen && runner.places.room(saga, host.clock.monotonicMs()) > 0;
		return owned(saga, hasRoom && workers.stay() ? workers.name : '');
	}

	#versionsOf({ address }: Operation): Pick<BegunSaga, 'operation' | 'since'> {
		const since = this.#parts.commands.get(lastingAddress(address))?.versions.inputSince;
		return { operation: address, since };
	}

	/** Nothing reports a rollback, so the entries expire. */
	#forgetOverdue(): void {
		const nowMs = this.#parts.host.clock.monotonicMs();
		for (const [id, insertedMs] of this.#uncommitted) {
			if (nowMs - insertedMs < commitTimeoutMs) break;
			this.#uncommitted.delete(id);
		}
	}
}

function owned(saga: BegunSaga, worker: string): OwnedSaga {
	return {
		...saga,
		worker,
		epoch: 1,
		rejection: undefined,
		attempts: 0,
		counted: 0,
		isRetry: false,
	};
}
