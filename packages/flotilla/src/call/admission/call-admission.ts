import type { Context } from '../../context/context.ts';
import type { Operation } from '../../contract/compile-operations.ts';
import { CallContext } from '../call-context.ts';
import { DatabaseAdmission, type EndWait } from './database-admission.ts';
import { type AdmissionControl, ProcessAdmission } from './process-admission.ts';
import type { AdmissionParts, NewRequest } from './waiting-room.ts';

/** Decides when the calls that run in this process may start. Calls of accepted work always start at once. */
export class CallAdmission {
	readonly process: AdmissionControl;
	readonly #parts: AdmissionParts;
	readonly #databases = new Map<string, DatabaseAdmission>();
	/** By address. An operation enters when it first uses its database, so that other operations are never rejected for that. */
	readonly #databaseOf = new Map<string, DatabaseAdmission>();

	constructor(parts: AdmissionParts) {
		this.#parts = parts;
		this.process = new ProcessAdmission(parts);
	}

	/**
	 * Returns `undefined` if the call may start at once. Otherwise the promise resolves when it may start, or rejects with
	 * `FLOTILLA_OVERLOADED`.
	 */
	admit(call: CallContext): Promise<unknown> | undefined {
		if (call.isAccepted) return undefined;
		// A call from within this process is part of a request that already has its share of the CPU.
		const turn = call.isIncoming ? this.process.admit(this.#requestOf(call)) : undefined;
		return turn?.then(() => this.#admitToDatabase(call)) ?? this.#admitToDatabase(call);
	}

	/**
	 * Takes a place in the queue of a database: for the transaction of a command, or for a read of a query. Returns `undefined` for
	 * all other work, which needs none. The promise rejects with `FLOTILLA_OVERLOADED`.
	 */
	enterDatabase(context: Context, kind: Operation['kind']): EndWait | Promise<EndWait> | undefined {
		if (!(context instanceof CallContext) || context.isAccepted) return undefined;
		const { operation } = context;
		// An open stream is accepted work, too.
		if (operation.kind !== kind || operation.streaming) return undefined;
		if (this.#parts.limits.admissionDelayMs === Infinity) return undefined;
		const database = this.#databaseOf.get(operation.address) ?? this.#register(operation);
		return database.tryEnter() ?? database.enter(this.#requestOf(context));
	}

	#register({ address, service, kind, timeoutMs }: Operation): DatabaseAdmission {
		const resource = `the ${kind === 'query' ? 'reads' : 'transactions'} of ${service}`;
		const database = this.#databases.get(resource) ?? new DatabaseAdmission(this.#parts, resource);
		database.serve(timeoutMs ?? this.#parts.limits.callTimeoutMs);
		this.#databases.set(resource, database);
		this.#databaseOf.set(address, database);
		return database;
	}

	#admitToDatabase(call: CallContext): Promise<unknown> | undefined {
		const database = this.#databaseOf.get(call.operation.address);
		const error = database?.isCongested ? database.rejectionOf(this.#requestOf(call)) : undefined;
		return error && Promise.reject(error);
	}

	#requestOf({ operation, principal, clientAddress, peer, deadlineMs }: CallContext): NewRequest {
		const timeoutMs = deadlineMs - this.#parts.host.clock.monotonicMs();
		return { name: operation.address, principal, source: clientAddress ?? peer, timeoutMs };
	}
}
