import type { Operation } from '../contract/compile-operations.ts';
import type { CallActivities } from './call-activities.ts';
import type { CallContext } from './call-context.ts';
import type { Logger } from './logger.ts';

/** An operation that this process can run. */
export interface LocalOperation {
	readonly operation: Operation;
	/** The handler with everything around it, such as the idempotency of a command. */
	readonly run: (input: never, call: never) => unknown;
	readonly logger: Logger;
	/** Whether `run` only passes the call on to another version of the operation. */
	readonly isForwarding?: boolean;
	/** For a command with records: whether an earlier attempt of the call has left one, or is about to. */
	readonly hasRecord?: ((call: CallContext) => Promise<boolean>) | undefined;
}

/** An operation as the pipeline knows it. */
export interface Registered extends LocalOperation {
	readonly activities: CallActivities;
	/** Whether it runs in another process; `run` then sends the call there. */
	readonly isRemote: boolean;
	/** For a sharded service in a fleet: sends a call to the shard of its tenant, which may be this one. */
	readonly routed?: Registered | undefined;
	/** Whether its callee is no service, and so has no records. */
	readonly isExternalApi?: boolean;
	/** Replaces `run` for a call with a `Supervisor`. */
	readonly runSupervised: LocalOperation['run'];
}
