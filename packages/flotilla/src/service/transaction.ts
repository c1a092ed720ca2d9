import type { CallArguments } from '../contract/client.ts';
import type { Contract } from '../contract/contract.ts';
import type { InputOf, Schema } from '../contract/schema.ts';
import type { Writer } from '../database/session/session.ts';
import type { RetryPolicy } from '../work/retry-policy.ts';
import type { JobCancellers, JobKeyOptions } from './job-keys.ts';
import type { SagaTransaction } from './saga-control.ts';
import type { AddedBy } from './uses.ts';

/** The contracts of the services that a service calls or subscribes to, by names of its choice. */
export type Needs = Readonly<Record<string, Contract>>;

/**
 * The handle of a transaction, for reads, writes, events and jobs.
 *
 * @typeParam U The features in `uses`, as a union: `typeof locks`.
 */
export type Transaction<
	C,
	N extends Needs = Readonly<Record<never, never>>,
	U = never,
> = BaseTransaction<C, N> & AddedBy<U, 'transaction'>;

/** The members that every transaction has. Features in `uses` add others. */
export interface BaseTransaction<C, N extends Needs> extends Writer, SagaTransaction<C> {
	/** Emits an event. Subscribers get it if and only if the transaction commits. */
	readonly emit: C extends Contract<string, infer D> ? Emitters<NonNullable<D['events']>> : never;
	/**
	 * Returns a token for the events that this transaction has emitted so far. Include it in the result: a
	 * `read(…, { after: token })` of any service then sees them in its projections.
	 */
	token(): string;
	/**
	 * Enqueues a job: a command of a needed service that is called after the commit, now or later, and retried until
	 * it returns. The call has the principal of this transaction, and one idempotency key for all attempts.
	 */
	readonly enqueue: { readonly [Name in keyof N]: Enqueuers<N[Name]> };
	/** Cancels the job or the schedule that was enqueued with a `jobKey`: `await t.cancelJob.mailer.remind(jobKey)`. */
	readonly cancelJob: { readonly [Name in keyof N]: JobCancellers<N[Name]> };
}

export type Emitters<Events> = {
	readonly [Name in keyof Events]: Events[Name] extends { readonly data: infer S extends Schema }
		? (data: InputOf<S>) => void
		: never;
};

export type Enqueuers<C> =
	C extends Contract<string, infer D>
		? {
				readonly [Name in keyof NonNullable<D['commands']>]: (
					...args: CallArguments<NonNullable<D['commands']>[Name], EnqueueOptions>
				) => void;
			}
		: never;

/** When and in which order a job runs. */
export interface EnqueueOptions extends JobKeyOptions {
	/** The time until the job is due, in milliseconds: 0 to 10 years. Default: 0. */
	readonly delayMs?: number;
	/** The time when the job is due, instead of `delayMs`. A time in the past means immediately. */
	readonly at?: Date;
	/**
	 * The ordering key, at most 255 characters. Due jobs with the same key and tenant for the same service run one after
	 * another, in the order in which they were enqueued.
	 */
	readonly key?: string;
	/** Whether `key` orders the jobs of all tenants together. */
	readonly allTenants?: boolean;
	/** Its group for `fair` and `concurrencyPerGroup` of the command, 1 to 255 characters. Default: its tenant. */
	readonly group?: string;
	/** Default: `background`. Jobs of `normal` priority run first, and have a reserve of slots. */
	readonly priority?: 'normal' | 'background';
	/**
	 * Runs the job for this tenant, 1 to 255 characters, as a schedule must. Its principal is then the enqueuing service:
	 * the issuer `flotilla`, the name of the service as the subject, and no scopes. Default: the principal of the transaction.
	 */
	readonly tenant?: string;
	/** By default 20 attempts, with delays from 1 s to 1 hour. A declared error is never retried. */
	readonly retry?: RetryPolicy;
}
