import type { Context } from '../../context/context.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import type { FlotillaError } from '../../errors/flotilla-error.ts';
import type { QueueLimit } from '../../host/database.ts';
import { CallContext } from '../call-context.ts';
import { DatabaseAdmission, type EndWait } from './database-admission.ts';
import { type AdmissionControl, ProcessAdmission } from './process-admission.ts';
import type { AdmissionParts, NewRequest } from './waiting-room.ts';

/** Weak reads have their own queue only where a replica serves them, because it goes on while the primary is silent. */
type DatabaseUse = 'reads' | 'weak reads' | 'transactions';

/** Decides when the calls that run in this process may start. Calls of accepted work always start at once. */
export class CallAdmission {
	readonly process: AdmissionControl;
	readonly #parts: AdmissionParts;
	readonly #databases = new Map<string, DatabaseAdmission>();
	/** By address. An operation enters when it first uses a queue, so that other operations are never rejected for that. */
	readonly #queuesOf: Record<DatabaseUse, Map<string, DatabaseAdmission>> = {
		reads: new Map(),
		'weak reads': new Map(),
		transactions: new Map(),
	};
	readonly #servicesWithReplica = new Set<string>();

	constructor(parts: AdmissionParts) {
		this.#parts = parts;
		this.process = new ProcessAdmission(parts);
	}

	/** From now on, the queue of the primary rejects no weak read of this service before its handler begins. */
	addReplica(service: string): void {
		this.#servicesWithReplica.add(service);
	}

	/**
	 * Returns `undefined` if the call may start at once. Otherwise the promise resolves when it may start, or rejects with
	 * `FLOTILLA_OVERLOADED`.
	 */
	admit(call: CallContext): Promise<unknown> | undefined {
		if (isAccepted(call)) return undefined;
		// A call from within this process is part of a request that already has its share of the CPU.
		const turn = call.isIncoming ? this.process.admit(this.#requestOf(call)) : undefined;
		return turn?.then(() => this.#admitToDatabase(call)) ?? this.#admitToDatabase(call);
	}

	/**
	 * Takes a place in the queue of a database: for a transaction or a read of a new call. Returns `undefined` for
	 * all other work, which needs none. The promise rejects with `FLOTILLA_OVERLOADED`.
	 */
	enterDatabase(context: Context, use: DatabaseUse): EndWait | Promise<EndWait> | undefined {
		if (!(context instanceof CallContext) || !takesTurns(context, use)) return undefined;
		const { operation } = context;
		context.hasEnteredDatabase = true;
		if (this.#parts.limits.admissionDelayMs === Infinity) return undefined;
		const database = this.#queuesOf[use].get(operation.address) ?? this.#register(operation, use);
		return database.tryEnter() ?? this.#wait(database, context, use);
	}

	#wait(database: DatabaseAdmission, call: CallContext, use: DatabaseUse): Promise<EndWait> {
		const request = this.#requestOf(call);
		// `admit` could not know that this read would need the primary.
		const error = use === 'reads' && this.#readsReplica(call) && database.rejectionOf(request);
		return error ? Promise.reject(error) : database.enter(request);
	}

	#readsReplica({ consistency, operation }: CallContext): boolean {
		return consistency !== 'strong' && this.#servicesWithReplica.has(operation.service);
	}

	/** How long a transaction that has just called `enterDatabase` may wait; `undefined` if it needs no place. */
	queueLimitOf(context: Context): QueueLimit | undefined {
		if (!(context instanceof CallContext) || !takesTurns(context, 'transactions')) return undefined;
		const database = this.#queuesOf.transactions.get(context.operation.address);
		return database?.limitOf(this.#requestOf(context));
	}

	#register({ address, service, timeoutMs }: Operation, use: DatabaseUse): DatabaseAdmission {
		const resource = `the ${use} of ${service}`;
		const database = this.#databases.get(resource) ?? new DatabaseAdmission(this.#parts, resource);
		database.serve(timeoutMs ?? this.#parts.limits.callTimeoutMs);
		this.#databases.set(resource, database);
		this.#queuesOf[use].set(address, database);
		return database;
	}

	#admitToDatabase(call: CallContext): Promise<unknown> | undefined {
		const reads =
			call.consistency !== 'strong' && this.#readsReplica(call) ? 'weak reads' : 'reads';
		const error = this.#rejectionOf(call, 'transactions') ?? this.#rejectionOf(call, reads);
		return error && Promise.reject(error);
	}

	#rejectionOf(call: CallContext, use: DatabaseUse): FlotillaError | undefined {
		const database = this.#queuesOf[use].get(call.operation.address);
		if (!database?.isCongested || !takesTurns(call, use)) return undefined;
		return database.rejectionOf(this.#requestOf(call));
	}

	#requestOf({ operation, principal, clientAddress, peer, deadlineMs }: CallContext): NewRequest {
		const timeoutMs = deadlineMs - this.#parts.host.clock.monotonicMs();
		return { name: operation.address, principal, source: clientAddress ?? peer, timeoutMs };
	}
}

/** The wait for the outcome of a command belongs to a request that was admitted already. */
function isAccepted(call: CallContext): boolean {
	return call.isAccepted || call.followsCommand;
}

/** A stream after its first read, and a command after its commit, are accepted work too. */
function takesTurns(call: CallContext, use: DatabaseUse): boolean {
	if (isAccepted(call)) return false;
	if (call.operation.streaming) return !call.hasEnteredDatabase;
	return use === 'transactions' || (call.command?.effect ?? 'none') === 'none';
}
