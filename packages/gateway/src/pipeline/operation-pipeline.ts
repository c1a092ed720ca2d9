import { hash } from 'node:crypto';
import { type Contract, FlotillaError, type Principal } from 'flotilla';
import type {
	AdmissionControl,
	Cancellation,
	NewRequest,
	Operation,
	TraceContext,
} from 'flotilla/internal';
import {
	accountPathOf,
	admissionLimits,
	isPending,
	isUnrecorded,
	missingScope,
} from 'flotilla/internal';
import type { CallOrigin, Fleet } from 'flotilla/run';
import type { Credentials, Sender } from '../credentials/credentials.ts';
import type { Verifier } from '../credentials/verifier.ts';
import { fixedLimits, type GatewayLimits } from '../limits.ts';
import type { RateRecord, Rates } from '../rates/rates.ts';
import type { Reachable } from '../reachable.ts';
import { unauthenticated } from '../rejections.ts';
import { UnknownFieldsError } from '../unknown-fields-error.ts';
import { type Attempt, Attempts, accountDigest } from './attempts.ts';
import { awaitOutcome, type OutcomeWait, outcomeWaitsOf } from './await-outcome.ts';
import { type OpenStream, OpenStreams, type StreamReader } from './open-streams.ts';

/** A request as its protocol describes it. The pipeline does the rest. */
export interface GatewayRequest extends Pick<CallOrigin, 'consistency' | 'seen'> {
	readonly credentials: Credentials;
	/** The address of the client, as `ClientAddresses` finds it. */
	readonly address: string;
	/** The span of the gateway. */
	readonly trace: TraceContext;
	/** The key of a command whose result is recorded; ignored for other operations. */
	readonly idempotencyKey?: string | undefined;
	/** The time that the client allows, more than 0. The timeout of the contract is the default and the maximum. */
	readonly timeoutMs?: number | undefined;
	/** How long to wait for the outcome of a command, 0 to 30_000. Default: as its contract says. */
	readonly waitMs?: number | undefined;
	/** Cancelled when the client has left. */
	readonly gone: Cancellation;
	/** Receives notes about the call, even if it fails. */
	readonly record: RequestRecord;
}

/** Notes of the pipeline about a request, for its log line and for headers of its response. */
export interface RequestRecord extends RateRecord {
	/** The principal that the budgets charge. A caller with an expired token counts as a guest: the token may be stolen. */
	payer?: Principal | undefined;
	/** The attempt to sign in that the request makes. */
	attempt: Attempt | undefined;
	/** Whether the result, or the declared error, was recorded for an earlier attempt. */
	isReplay: boolean;
	/** How long it has waited for turns since its last call began. The next call has that much less time. */
	waitedMs: number;
	/** The end of its current turn, on the monotonic clock. */
	turnEndMs: number;
	/** Whether that turn lasts until its next call begins, however long that takes. */
	keepsTurn: boolean;
}

/** A request that has passed `admit`, with its authenticated caller. */
export interface Admission {
	readonly request: GatewayRequest;
	/** The authenticated caller; `undefined` for a guest. */
	readonly principal: Principal | undefined;
	/** When the credentials of the caller expire, in milliseconds since 1970. */
	readonly expiresAtMs: number;
	/** Whether they have expired, so that the caller may only get the result of an earlier attempt. */
	readonly hasExpired: boolean;
}

/** Stands for the operations of a request that are not known yet. */
export const wholeRequest: Reachable = { address: 'The request', auth: 'public' };

interface PipelineParts {
	readonly fleet: Fleet;
	readonly admission: AdmissionControl;
	readonly limits: GatewayLimits;
	readonly verify: Verifier | undefined;
	readonly rates: Rates;
}

/**
 * The path of every call from outside, whatever its protocol: REST, GraphQL, gRPC and MCP only translate. Call `admit`
 * before a body is read, `awaitTurnToParse` when it has arrived, and then `invoke` or `stream`.
 */
export class OperationPipeline {
	readonly #fleet: Fleet;
	readonly #processAdmission: AdmissionControl;
	#verify: Verifier | undefined;
	#rates: Rates;
	readonly #attempts: Attempts;
	readonly #streams: OpenStreams;
	readonly #outcomeWaits: ReadonlyMap<Reachable, OutcomeWait>;

	constructor({ fleet, admission, limits, verify, rates }: PipelineParts) {
		this.#fleet = fleet;
		this.#processAdmission = admission;
		this.#verify = verify;
		this.#rates = rates;
		this.#attempts = new Attempts(fleet.host.clock, limits);
		this.#streams = new OpenStreams(fleet.host.clock, limits);
		this.#outcomeWaits = outcomeWaitsOf(fleet);
	}

	/** Admits later requests by another verifier and other rates. Open streams and attempts keep counting. */
	replace({ verify, rates }: Pick<PipelineParts, 'verify' | 'rates'>): void {
		this.#verify = verify;
		this.#rates = rates;
	}

	/**
	 * Counts a request to an operation or another route, authenticates its caller, and waits until the process has time for it.
	 *
	 * @throws {FlotillaError} `FLOTILLA_RATE_LIMITED`, `FLOTILLA_UNAUTHENTICATED`, `FLOTILLA_FORBIDDEN`;
	 *   `FLOTILLA_UNAVAILABLE`: the credentials cannot be verified now; `FLOTILLA_OVERLOADED`: it cannot start in time.
	 */
	async admit(operation: Reachable, request: GatewayRequest): Promise<Admission> {
		const { address, auth } = operation;
		if (auth === undefined) throw new TypeError(`${address} is internal, because it has no auth.`);
		// A request keeps its rules even if they are replaced while it runs.
		const rates = this.#rates;
		const verify = this.#verify;
		if (!rates.isEmpty) await rates.countAddress(operation, request);
		const sender = await request.credentials.sender(verify);
		checkScope(auth, sender);
		const { principal, expiresAtMs = Infinity, hasExpired = false } = sender ?? {};
		request.record.payer = hasExpired ? undefined : principal;
		if (hasExpired && !mayRepeat(operation, request))
			unauthenticated('The bearer token has expired.');
		// After the checks, so that a caller without the scope cannot use up the rate of the operation.
		if (!rates.isEmpty) await rates.countCaller(operation, sender, request.record);
		const turn = this.#awaitFirstTurn(operation, request, hasExpired);
		if (turn !== undefined) await turn;
		return { request, principal, expiresAtMs, hasExpired };
	}

	/**
	 * A command with `awaitOutcome` does not wait here: `#callAndWait` queues it in `OutcomeAdmission`, and then for its turn. An earlier
	 * queue would hide a flood from `OutcomeAdmission`. It is only rejected here, before its body is read, if either queue has no room.
	 */
	#awaitFirstTurn(operation: Reachable, request: GatewayRequest, hasExpired: boolean) {
		const wait = hasExpired ? undefined : this.#outcomeWaits.get(operation);
		if (wait === undefined) return this.awaitTurn(operation, request);
		const arrival = this.#newRequest(operation, request);
		const rejection =
			wait.admission.rejectionOf(arrival) ?? this.#processAdmission.rejectionOf(arrival);
		if (rejection !== undefined) throw rejection;
		return undefined;
	}

	/** As `awaitTurn`, before a body is parsed. A small one needs no turn: to parse it costs less than to queue its request. */
	awaitTurnToParse(
		operation: Reachable,
		{ request }: Admission,
		body: Uint8Array,
	): Promise<void> | undefined {
		if (body.length <= fixedLimits.parsedAtOnceBytes) return undefined;
		return this.awaitTurn(operation, request);
	}

	/**
	 * Waits for a turn, and then throws the error of an input that cannot be parsed. A command with `awaitOutcome` has not
	 * been queued yet, so a flood of malformed ones would otherwise bypass admission control.
	 *
	 * @returns The error instead, if the request may be a retry whose fields were known before. `invoke` takes it as the input.
	 */
	async rejectInTurn(
		operation: Reachable,
		{ request }: Admission,
		error: unknown,
	): Promise<UnknownFieldsError> {
		await this.awaitTurn(operation, request);
		if (error instanceof UnknownFieldsError && mayRepeat(operation, request)) return error;
		throw error;
	}

	#newRequest(operation: Reachable, request: GatewayRequest): NewRequest {
		const { record, address: source } = request;
		const timeoutMs = timeoutOf(operation, request, this.#fleet.limits) - record.waitedMs;
		return { name: operation.address, principal: record.payer, source, timeoutMs };
	}

	/**
	 * Waits for a turn: permission from admission control to use the CPU for `admissionLimits.turnMs`. Returns `undefined` if the
	 * request may continue at once. A request whose body comes later, or that calls many operations, needs further turns.
	 *
	 * @throws {FlotillaError} `FLOTILLA_OVERLOADED`, `FLOTILLA_CANCELLED`; by rejecting.
	 */
	awaitTurn(operation: Reachable, request: GatewayRequest): Promise<void> | undefined {
		const { record, gone } = request;
		const { clock } = this.#fleet.host;
		const nowMs = clock.monotonicMs();
		if (nowMs < record.turnEndMs || record.keepsTurn) return undefined;
		const admitted = this.#processAdmission.admit(this.#newRequest(operation, request));
		if (admitted === undefined) record.turnEndMs = nowMs + admissionLimits.turnMs;
		return admitted?.then((waitedMs) => {
			if (gone.reason !== undefined) throw gone.reason;
			record.turnEndMs = clock.monotonicMs() + admissionLimits.turnMs;
			record.waitedMs += waitedMs;
		});
	}

	/**
	 * Counts a request against the rate of its address before its operations are known; the first of them is then not counted again.
	 * Sets its `payer`, and waits for a turn.
	 *
	 * @throws {FlotillaError} `FLOTILLA_RATE_LIMITED`, `FLOTILLA_OVERLOADED`
	 */
	async prepay(request: GatewayRequest): Promise<void> {
		await this.#rates.countAddress({ address: '', auth: 'public' }, request);
		request.record.isPrepaid = true;
		// Each operation reports wrong credentials itself.
		const sender = await request.credentials.sender(this.#verify).catch(() => undefined);
		request.record.payer = sender?.hasExpired ? undefined : sender?.principal;
		await this.awaitTurn(wholeRequest, request);
	}

	/**
	 * Calls an operation. Returns its result in wire form, after waiting for its outcome if it has one.
	 *
	 * @throws {FlotillaError} What `Fleet.invoke` throws, declared errors too; `FLOTILLA_RATE_LIMITED` and
	 *   `FLOTILLA_OVERLOADED`: there were too many attempts to sign in.
	 */
	invoke(operation: Operation, input: unknown, admission: Admission): Promise<unknown> {
		if (input instanceof UnknownFieldsError)
			return this.#replayOrThrow(operation, input, admission);
		const wait = this.#outcomeWaits.get(operation);
		if (wait === undefined || admission.hasExpired) return this.#call(operation, input, admission);
		return this.#callAndWait(operation, input, admission, wait);
	}

	async #replayOrThrow(
		operation: Operation,
		invalidity: UnknownFieldsError,
		admission: Admission,
	): Promise<unknown> {
		try {
			return await this.#call(operation, invalidity.input, { ...admission, hasExpired: true });
		} catch (error) {
			throw isUnrecorded(error) ? invalidity : error;
		}
	}

	#call(operation: Operation, input: unknown, admission: Admission): Promise<unknown> {
		const turn = this.awaitTurn(operation, admission.request);
		admission.request.record.keepsTurn = false;
		if (turn === undefined) return this.#callNow(operation, input, admission);
		return turn.then(() => this.#callNow(operation, input, admission));
	}

	#callNow(operation: Operation, input: unknown, admission: Admission): Promise<unknown> {
		const caller = takeOrigin(operation, admission, this.#fleet.limits);
		const accountField = operation.http?.limitAttemptsBy;
		if (accountField === undefined) return this.#fleet.invoke(operation, input, caller);
		return accountIn(input, operation, accountField).then((name) =>
			this.#attempt(operation, name, admission, () => this.#fleet.invoke(operation, input, caller)),
		);
	}

	async #callAndWait(
		operation: Operation,
		input: unknown,
		admission: Admission,
		wait: OutcomeWait,
	): Promise<unknown> {
		const { limits, host } = this.#fleet;
		const { request } = admission;
		const { record, waitMs = wait.condition.waitMs } = request;
		record.keepsTurn = false;
		const place = await wait.admission.enter(this.#newRequest(operation, request));
		record.waitedMs += place.waitedMs;
		let outcomeMs: number | undefined;
		try {
			const first = await this.#call(operation, input, admission);
			// A replay causes no work, and its outcome may have been there for a long time.
			if (record.isReplay) place.withdraw();
			const resultMs = host.clock.monotonicMs();
			const caller = takeOrigin(operation, admission, limits);
			// The wait for an outcome may outlast the timeout of the contract, but not that of the client.
			const watcher = { ...caller, timeoutMs: request.timeoutMs && caller.timeoutMs };
			const last = await awaitOutcome(this.#fleet, wait, first, watcher, waitMs);
			const pending = wait.condition.while;
			if (isPending(first, pending) && !isPending(last, pending)) {
				outcomeMs = host.clock.monotonicMs() - resultMs;
			}
			return last;
		} catch (error) {
			place.withdraw();
			throw error;
		} finally {
			place.leave(outcomeMs);
		}
	}

	#attempt<T>(
		{ service, auth }: Operation,
		name: unknown,
		{ request, principal }: Admission,
		call: () => Promise<T>,
	): Promise<T> {
		const attempt = {
			address: request.address,
			account: accountDigest(name),
			exactAccount: hash('sha256', JSON.stringify([service, principal?.tenant, String(name)])),
			// The caller of a public operation could present any tenant that it has, each with new guesses.
			tenant: auth === 'public' ? undefined : principal?.tenant,
		};
		request.record.attempt = attempt;
		return this.#attempts.run(attempt, call);
	}

	/**
	 * Opens a streaming result. Rejects when it fails at once.
	 *
	 * @throws {FlotillaError} What `Fleet.stream` throws; `FLOTILLA_OVERLOADED`: too many streams are open.
	 */
	stream(operation: Operation, input: unknown, admission: Admission): Promise<OpenStream> {
		const values = this.#fleet.stream(
			operation,
			input,
			takeOrigin(operation, admission, this.#fleet.limits),
		);
		return this.#streams.open(values, this.#readerOf(admission));
	}

	/**
	 * Counts a connection that stays open, such as a WebSocket, as a stream. Call `return` when it has closed.
	 *
	 * @param close Called when the credentials of its client expire or are withdrawn, or the gateway closes.
	 * @throws {FlotillaError} `FLOTILLA_OVERLOADED`: too many streams are open.
	 */
	hold(admission: Admission, close: () => void): Promise<OpenStream> {
		async function* whileOpen(): AsyncGenerator<void> {
			try {
				yield;
			} finally {
				close();
			}
		}
		return this.#streams.open(whileOpen(), this.#readerOf(admission));
	}

	#readerOf({
		principal,
		expiresAtMs,
		request: { address, credentials },
	}: Admission): StreamReader {
		const isWithdrawn = async (): Promise<boolean> =>
			principal !== undefined && credentials.haveLost(principal, this.#verify);
		return { principal, address, expiresAtMs, isWithdrawn };
	}

	/** Ends all streams and rejects new ones. */
	endStreams(): void {
		this.#streams.end();
	}
}

/** The operations that callers from outside can reach, by any protocol. Others are internal, or have files, which only REST carries. */
export function reachableOperations({ operations }: Contract): readonly Operation[] {
	return [...operations.values()].filter(
		({ auth, files }) => auth !== undefined && files === undefined,
	);
}

/** Whether the results of an operation are recorded under idempotency keys. */
export function recordsResults({ kind, idempotent }: Reachable): boolean {
	return kind === 'command' && !idempotent;
}

/** Only a command with a key can have the result of an earlier attempt. */
function mayRepeat(operation: Reachable, { idempotencyKey }: GatewayRequest): boolean {
	return recordsResults(operation) && idempotencyKey !== undefined;
}

/** The account as the handler gets it. A schema may trim or normalise it, and each spelling would get its own guesses. */
async function accountIn(input: unknown, operation: Operation, field: string): Promise<unknown> {
	const path = accountPathOf(operation, field);
	const fieldOf = (whole: unknown) =>
		path.reduce(
			(value, name) => (value as Readonly<Record<string, unknown>> | undefined)?.[name],
			whole,
		);
	const checked = await operation.input?.check(input);
	const name = fieldOf(checked?.issues === undefined ? checked?.value : input) ?? fieldOf(input);
	return typeof name === 'object' ? JSON.stringify(name) : name;
}

/** @param wanted `public`, or the required scope. */
function checkScope(wanted: string, sender: Sender | undefined): void {
	if (wanted === 'public') return;
	if (sender === undefined) unauthenticated('The request has no valid credentials.');
	const missing = missingScope(wanted, sender.principal.scopes);
	if (missing === undefined) return;
	throw new FlotillaError('FLOTILLA_FORBIDDEN', `The principal lacks the scope '${missing}'.`);
}

/** The client may shorten the timeout of the contract. */
function timeoutOf(
	operation: Reachable,
	{ timeoutMs = Infinity }: GatewayRequest,
	{ callTimeoutMs }: Fleet['limits'],
): number {
	return Math.min(timeoutMs, operation.timeoutMs ?? callTimeoutMs);
}

/** Returns the origin of a request's next call. Its timeout is shorter by `waitedMs`, which starts again at 0. */
function takeOrigin(
	operation: Operation,
	{ principal, hasExpired, request }: Admission,
	limits: Fleet['limits'],
): CallOrigin {
	const { trace, gone, idempotencyKey, record } = request;
	const timeoutMs = timeoutOf(operation, request, limits) - record.waitedMs;
	record.waitedMs = 0;
	return {
		principal,
		trace,
		cancelledBy: gone,
		clientAddress: request.address,
		timeoutMs,
		idempotencyKey: recordsResults(operation) ? idempotencyKey : undefined,
		onlyRecorded: hasExpired,
		consistency: operation.kind === 'query' ? request.consistency : undefined,
		seen: request.seen,
		onReplay: () => {
			record.isReplay = true;
		},
	};
}
