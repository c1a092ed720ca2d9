import type { Cause } from './cause.ts';
import type { Context } from './context.ts';
import type { Principal } from './principal.ts';
import { TraceContext } from './trace-context.ts';

/** The cause of stored work, such as an event or a job: the trace and the principal of the call that made it. */
export interface Origin {
	readonly traceparent: string;
	readonly tracestate?: string;
	readonly principal?: Principal;
	/** Only for events of aggregates. */
	readonly cause?: Cause;
}

/** The origin of work that is stored now, as JSON. */
export function originOf(
	{ trace, principal }: Pick<Context, 'trace' | 'principal'>,
	cause?: Cause,
): string {
	return JSON.stringify({
		traceparent: trace.traceparent,
		tracestate: trace.state,
		principal,
		cause,
	});
}

/** Reads an origin. The trace is that of the causing call; `undefined` when it is malformed. */
export function readOrigin(json: string): {
	readonly trace: TraceContext | undefined;
	readonly principal: Principal | undefined;
	readonly cause: Cause | undefined;
} {
	const { traceparent, tracestate, principal, cause } = JSON.parse(json) as Origin;
	return { trace: TraceContext.parse(traceparent, tracestate), principal, cause };
}

/** The tenant of an origin. */
export function tenantOf(json: string): string | undefined {
	// Readers ask for every event of a log, and most apps have no tenants.
	return json.includes('"tenant"') ? (JSON.parse(json) as Origin).principal?.tenant : undefined;
}
