import { CallContext } from '../../call/call-context.ts';
import { misuse } from '../../call/misuse.ts';
import type { Context } from '../../context/context.ts';
import { uuidV7 } from '../../context/identifiers.ts';
import { errorText } from '../../errors/error-text.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Host } from '../../host/host.ts';
import { hostLimits } from '../../host/limits.ts';
import type { LockQueues, QueuedClaim } from '../../host/lock-store.ts';
import type { Activity, Telemetry } from '../../telemetry/telemetry.ts';
import { Claimant } from './claimant.ts';
import { findDeadlocks } from './deadlock.ts';
import { lockLimits } from './limits.ts';
import type { HeldLock } from './lock.ts';
import { type LockRequest, partsOf } from './lock-request.ts';
import { Poller } from './poller.ts';

export interface ServiceLocksParts {
	readonly service: string;
	readonly instance: string;
	readonly queues: LockQueues;
	readonly host: Pick<Host, 'clock' | 'random' | 'onState'>;
	readonly telemetry: Telemetry;
}

/** The claims of one service in this process. */
export class ServiceLocks {
	readonly #parts: ServiceLocksParts;
	/** The claims that have not ended, by id. */
	readonly #living = new Map<string, Claimant>();
	readonly #ofCall = new WeakMap<Context, Set<Claimant>>();
	readonly #ofHeld = new WeakMap<HeldLock, Claimant>();
	readonly #releases = new Set<Promise<void>>();
	readonly #deadlocks: Poller;
	#waits: Activity | undefined;

	constructor(parts: ServiceLocksParts) {
		this.#parts = parts;
		this.#deadlocks = new Poller(parts.host.clock, hostLimits.lockPollIntervalMs, () =>
			this.#breakDeadlocks(),
		);
	}

	/**
	 * Like `acquire`, for a handler: with a span and a metric for the wait.
	 *
	 * @throws {TypeError} A saga asks between its steps.
	 */
	async lock(context: Context, request: LockRequest): Promise<HeldLock> {
		const { service, host, telemetry } = this.#parts;
		const command = commandOf(context);
		if (command?.state === 'betweenSteps') {
			const message = `The lock '${partsOf(request.name).name}' was not taken: a saga can hold a lock only inside one step. Take it in a command that a step calls.`;
			throw misuse(context, new TypeError(message));
		}
		if (command !== undefined) command.scopedResource = 'lock';
		this.#waits ??= telemetry.activity({
			name: `${service} lock`,
			kind: 'internal',
			metric: 'flotilla.lock.wait.duration',
			help: 'Time from the request for a lock to its grant or rejection.',
			labels: { 'rpc.service': service },
			message: 'lock',
			level: 'debug',
		});
		const trace = context.trace.child(host.random);
		const startMs = host.clock.monotonicMs();
		try {
			const held = await this.acquire(context, request);
			this.#waits.ended(trace, startMs, 'ok');
			return held;
		} catch (error) {
			this.#waits.ended(
				trace,
				startMs,
				(error as FlotillaError).code,
				{ error: errorText(error) },
				'info',
			);
			throw error;
		}
	}

	/** Waits for a lock, which ends when `context` is cancelled. */
	async acquire(context: Context, request: LockRequest): Promise<HeldLock> {
		const claimant = this.#claim(context, request);
		if (claimant.claim.holds.length > 0) this.#deadlocks.want();
		const token = await claimant.acquire(request.waitMs);
		const release = (): Promise<void> => claimant.release();
		const held: HeldLock = Object.freeze({
			token,
			get signal() {
				return claimant.ended.signal;
			},
			release,
			// `return tx(…)` leaves the block of `await using` before the transaction has run.
			[Symbol.asyncDispose]: () =>
				commandOf(context)?.transaction?.then(release, release) ?? release(),
		});
		this.#ofHeld.set(held, claimant);
		return held;
	}

	/** `undefined` for a lock of another service, and for a copy. */
	claimantOf(held: HeldLock): Claimant | undefined {
		return this.#ofHeld.get(held);
	}

	/** Lists the claims of all instances. */
	list(): Promise<readonly QueuedClaim[]> {
		return this.#parts.queues.list();
	}

	async close(): Promise<void> {
		this.#deadlocks.close();
		for (const claimant of this.#living.values()) void claimant.release();
		await Promise.all(this.#releases);
		await this.#parts.queues.close();
	}

	#claim(context: Context, { name, ttlMs }: LockRequest): Claimant {
		const { service, instance, queues, host } = this.#parts;
		const { clock, random } = host;
		const ofCall = this.#ofCall.get(context) ?? new Set();
		if (this.#living.size >= lockLimits.locksPerInstance)
			throw tooMany(name, `this instance of '${service}'`, lockLimits.locksPerInstance);
		if (ofCall.size >= lockLimits.locksPerCall)
			throw tooMany(name, 'its call', lockLimits.locksPerCall);
		const holds = [...ofCall].filter(({ isHolder }) => isHolder).map(({ claim }) => claim.id);
		const claim = { name, id: uuidV7(clock, random), instance, ttlMs, holds };
		const isAbandoned = (): boolean =>
			clock.monotonicMs() > context.deadlineMs || commandOf(context)?.hasResponded === true;
		const claimant = new Claimant({
			service,
			claim,
			ticket: queues.ticket(claim),
			clock,
			isAbandoned,
			releases: this.#releases,
		});
		this.#living.set(claim.id, claimant);
		this.#ofCall.set(context, ofCall.add(claimant));
		const cancel = (reason: FlotillaError): unknown =>
			claimant.end(reason.code, 'ended with its call', reason);
		context.cancellation.subscribe(cancel);
		claimant.ended.subscribe((reason) => {
			context.cancellation.unsubscribe(cancel);
			this.#living.delete(claim.id);
			ofCall.delete(claimant);
			if (reason.code !== 'FLOTILLA_LOCK_LOST') return;
			host.onState?.(claimant.isHolder ? 'lock.lost' : 'lock.place-lost');
			if (!claimant.isHolder) return;
			this.#parts.telemetry.log('warn', 'a lock was lost', { service, error: String(reason) });
		});
		return claimant;
	}

	/** Only a call that waits while it holds a lock can be part of a cycle. Says whether there is one here. */
	async #breakDeadlocks(): Promise<boolean> {
		const isNested = ({ isHolder, claim }: Claimant): boolean =>
			!isHolder && claim.holds.length > 0;
		if (!this.#living.values().some(isNested)) return false;
		for (const cycle of findDeadlocks(await this.list())) {
			const youngest = this.#living.get(cycle[0]?.id ?? '');
			if (youngest === undefined || youngest.isHolder) continue;
			const path = cycle
				.map(({ name }) => `'${partsOf(name).name}'`)
				.join(', whose holder waits for ');
			youngest.end(
				'FLOTILLA_DEADLOCK',
				`was not taken: this call waits for ${path}, which this call holds`,
			);
		}
		return true;
	}
}

function commandOf(context: Context): CallContext['command'] {
	return context instanceof CallContext ? context.command : undefined;
}

function tooMany(lock: string, owner: string, limit: number): FlotillaError {
	const message = `The lock '${partsOf(lock).name}' was not taken: ${owner} holds or awaits ${limit} locks already.`;
	return new FlotillaError('FLOTILLA_OVERLOADED', message);
}
