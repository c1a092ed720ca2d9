import type { Cancellation } from './cancellation.ts';
import type { Cause } from './cause.ts';
import type { Consistency, Seen } from './consistency.ts';
import type { Principal } from './principal.ts';
import type { TraceContext } from './trace-context.ts';

/** Under overload, `background` work is rejected first: no user waits for it. */
export type Priority = 'normal' | 'background';

/** The data that travels with a call: by `AsyncLocalStorage` in a process, in the request between processes. */
export interface Context {
	readonly trace: TraceContext;
	/** The deadline on the monotonic clock of this process; `Infinity` for none. The wire carries the time left. */
	readonly deadlineMs: number;
	readonly priority: Priority;
	readonly principal: Principal | undefined;
	/** In a projection, which has no principal: the tenant of the event that it applies. */
	readonly tenant?: string | undefined;
	/** Whether it is a schedule of a sharded service, or follows from one, and so works for all tenants of this process's shard. */
	readonly isShardWide?: boolean;
	/** The calling service, authenticated by the transport. */
	readonly peer: string | undefined;
	readonly cancellation: Cancellation;
	/** The consistency level of a query. Default: `strong`. The calls that it makes have their own level. */
	readonly consistency?: Consistency;
	/** The session of the caller, which all calls below it share; absent for none, as in background work. */
	readonly seen?: Seen | undefined;
	/** Whether a transaction is open. The code may then await only its statements. */
	readonly inTransaction: boolean;
	/** The command or event that this code handles. It does not travel. */
	readonly cause?: Cause;
	/** In a transaction: the context that opened it. */
	readonly outer?: Context;
}
