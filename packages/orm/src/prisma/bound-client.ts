import { type BranchPath, currentBranches, runNested } from 'flotilla/internal';
import type { Handle } from '../binding.ts';
import { Connection } from '../connection.ts';
import { type DriverError, isDriverError } from '../driver-error.ts';
import { PgPool } from '../pg/pool.ts';
import { type PrismaAdapter, throwUnsupportedPrisma } from './adapter.ts';
import { BoundEngine, type Engine } from './bound-engine.ts';

/** Batches the requests of one client, and turns their failures into Prisma's errors. */
interface RequestHandler {
	request(request: unknown): Promise<unknown>;
	handleRequestError(failure: { readonly error: unknown }): never;
}

interface EngineError {
	readonly meta?: {
		readonly driverAdapterError?: { readonly cause: { originalMessage?: string } };
	};
}

interface CallbackTransaction {
	readonly callback: (inner: unknown) => Promise<unknown>;
}

/** The private members of a `PrismaClient` 7.10 that a bound client replaces. `$extends` derives clients in the same way. */
export interface ClientInternals {
	readonly _originalClient: ClientInternals;
	readonly _engine: Engine;
	readonly _engineConfig: { readonly logEmitter: unknown; readonly adapter: unknown };
	readonly _requestHandler: RequestHandler;
	readonly _extensions: unknown;
	_transactionWithCallback(transaction: CallbackTransaction): Promise<unknown>;
	$extends(extension: object): unknown;
}

/** @throws {TypeError} The client has another adapter, or is of a version with other private members. */
export function internalsOf(client: object, adapter: PrismaAdapter): ClientInternals {
	const { _originalClient, _engine, _requestHandler, _extensions, _transactionWithCallback } =
		client as Partial<ClientInternals>;
	const members = [_originalClient, _engine?.requestBatch, _requestHandler?.handleRequestError];
	if ([...members, _extensions, _transactionWithCallback].includes(undefined))
		throwUnsupportedPrisma();
	const internals = client as ClientInternals;
	if (internals._engineConfig.adapter === adapter) return internals;
	throw new TypeError(
		'This PrismaClient has its own connection, so its writes would not be part of any transaction. Pass it the adapter of bindPrisma.',
	);
}

/**
 * Derives a client for one handle. Prisma sends the requests of one tick together, and merges their `findUnique` calls. They
 * must never be of two transactions or branches, so each of these has its own request handler.
 */
export function boundClient(shared: ClientInternals, t: Handle): unknown {
	const failures: DriverError[] = [];
	const pool = new PgPool(new Connection(t, (error) => failures.push(error)));
	const own: ClientInternals = Object.create(shared._originalClient);
	const Handler = shared._requestHandler.constructor as new (...args: unknown[]) => RequestHandler;
	const handlers = new Map<BranchPath | undefined, RequestHandler>();
	const currentHandler = (): RequestHandler => {
		const path = currentBranches();
		const handler =
			handlers.get(path) ?? withCauses(new Handler(own, shared._engineConfig.logEmitter), failures);
		handlers.set(path, handler);
		return handler;
	};
	Object.assign(own, {
		_originalClient: own,
		_extensions: shared._extensions,
		_engine: new BoundEngine(shared._engine, pool),
		_requestHandler: {
			request: (request: unknown) => currentHandler().request(request),
		},
		_transactionWithCallback: transactInBranch,
		// The other formats capture a stack for each request, and read source files after an error.
		_errorFormat: 'minimal',
	});
	return own.$extends({});
}

/** `this` is the client on which the handler has called `$transaction`, with its extensions and its level of nesting. */
function transactInBranch(
	this: ClientInternals,
	transaction: CallbackTransaction,
): Promise<unknown> {
	const shared: ClientInternals = Object.getPrototypeOf(this._originalClient);
	return runNested(transaction.callback, (callback) =>
		shared._transactionWithCallback.call(this, { ...transaction, callback }),
	);
}

/** Gives each error of Prisma the failure of its statement as `cause`, so that the platform recognizes it. */
function withCauses(handler: RequestHandler, failures: readonly DriverError[]): RequestHandler {
	const throwTranslated = handler.handleRequestError.bind(handler);
	handler.handleRequestError = (failure) => {
		try {
			return throwTranslated(failure);
		} catch (translated) {
			const cause = causeOf(failure.error, failures);
			throw cause === undefined ? translated : Object.assign(translated as Error, { cause });
		}
	};
	return handler;
}

/** The adapter passes on a failure without an SQLSTATE, and keeps only the message of others. */
function causeOf(error: unknown, failures: readonly DriverError[]): DriverError | undefined {
	if (isDriverError(error)) return error;
	const original = (error as EngineError).meta?.driverAdapterError?.cause.originalMessage;
	return failures.findLast(({ message }) => message === original);
}
