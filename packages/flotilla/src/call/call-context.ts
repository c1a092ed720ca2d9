import type { Cancellation } from '../context/cancellation.ts';
import type { Cause } from '../context/cause.ts';
import type { Consistency, Seen } from '../context/consistency.ts';
import type { Context, Priority } from '../context/context.ts';
import { uuidV7, uuidV8 } from '../context/identifiers.ts';
import {
	addressInIds,
	clientOrigin,
	identityOfWork,
	reservedKeyPrefix,
	type WorkIdentity,
	type WorkOrigin,
} from '../context/identity.ts';
import type { Principal } from '../context/principal.ts';
import type { TraceContext } from '../context/trace-context.ts';
import type { Operation } from '../contract/compile-operations.ts';
import type { Host } from '../host/host.ts';
import type { Branch } from './atomic-calls.ts';
import { CommandLife } from './command-life.ts';
import { type ErrorMakersByName, errorMakers } from './error-makers.ts';
import { type InnerCommand, InnerCommands } from './inner-commands.ts';
import type { Logger } from './logger.ts';
import type { Forwarding } from './operation-versions.ts';
import type { SentInput } from './sent-input.ts';
import type { Supervisor } from './supervisor.ts';

/** The options of a call. */
export interface InvokeOptions {
	readonly timeoutMs?: number | undefined;
	readonly signal?: AbortSignal | undefined;
	readonly idempotencyKey?: string | undefined;
	/** The origin of a key that the platform has made. */
	readonly origin?: WorkOrigin | undefined;
	/** Set if an older version of the operation passes its call on. */
	readonly forwarding?: Forwarding | undefined;
	readonly consistency?: Consistency | undefined;
	/** The session of a caller from outside or from another instance. A calling context has its own. */
	readonly seen?: Seen | undefined;
	/** Set only for stored work and for a call from another instance: the schema version of the input. */
	readonly schemaVersion?: number | undefined;
	/** Set only by a gateway: the command must already have a result, and does not run. */
	readonly onlyRecorded?: boolean | undefined;
	/** Set only by a gateway, for a streaming query: see `CallOrigin.followsCommand`. */
	readonly followsCommand?: boolean | undefined;
	/** Set only by a gateway, for a streaming query: see `CallOrigin.readsWhile`. */
	readonly readsWhile?: Readonly<Record<string, unknown>> | undefined;
	/** Called before the result or declared error, if it was recorded for an earlier attempt. */
	readonly onReplay?: (() => void) | undefined;
	/** Set only by a gateway: the authenticated caller. Otherwise that of the calling context applies. */
	readonly principal?: Principal | undefined;
	/** Set only by a gateway, and for a call from another instance: see `CallOrigin.clientAddress`. */
	readonly clientAddress?: string | undefined;
	/** Set only for stored work and for a call from another instance: see `CallContext.operatorRetries`. */
	readonly operatorRetries?: number | undefined;
	/** Set only by a gateway: cancelled when its client leaves. A request may make several calls, so none cancels it. */
	readonly cancelledBy?: Cancellation | undefined;
	/** Set only by a gateway: the span that causes the call. */
	readonly trace?: TraceContext | undefined;
	/** Set only by a gateway: returns the result as JSON, because the reader has no schema. */
	readonly wire?: boolean;
	/** Whether the caller is a user outside the fleet, whose scopes are checked, rather than one of its services or processes. */
	readonly isExternal?: boolean;
	/** Set only in a mesh: the calling service, where no call of that service is running. */
	readonly peer?: string | undefined;
	/** Set only for a call from another instance: cancelled when its caller stops waiting. */
	readonly cancellation?: Cancellation;
	/** Set if the caller takes heartbeats instead of setting a deadline. */
	readonly supervisor?: Supervisor | undefined;
	/** Set only for a call from another instance, and for one from a queue: what it inherits from its sender, in place of a calling context. */
	readonly remote?: {
		readonly peer: string | undefined;
		readonly depth: number;
		readonly priority: Priority | undefined;
		readonly branch?: Branch | undefined;
		readonly isQueued?: boolean;
		/** For a job that a sharded service has sent to itself: whether it belongs on the shard of this process. */
		readonly isOfThisShard?: boolean;
		readonly isAccepted?: boolean | undefined;
	};
}

/** One call, from its callee's point of view: its context and the second argument of its handler. */
export class CallContext implements Context {
	readonly operation: Operation;
	readonly trace: TraceContext;
	/** Heartbeats postpone it. */
	deadlineMs: number;
	readonly priority: Priority;
	/** Whether it is part of work that was accepted and stored earlier. Admission control never delays it. */
	readonly isAccepted: boolean;
	/** Whether admission control has given it a place in the queue of a database. */
	hasEnteredDatabase = false;
	/** Whether its caller is in another process, or is a queue. */
	readonly isIncoming: boolean;
	readonly isShardWide: boolean;
	/** The address of the client whose request causes the call, if it came through a gateway. */
	readonly clientAddress: string | undefined;
	/** How often an operator has retried the failed work that causes the call. Each time permits one more request that is in doubt. */
	readonly operatorRetries: number;
	readonly principal: Principal | undefined;
	readonly peer: string | undefined;
	readonly isExternal: boolean;
	readonly cancellation: Cancellation;
	readonly inTransaction: boolean = false;
	readonly consistency: Consistency;
	readonly seen: Seen | undefined;
	/** The number of calls above this one. */
	readonly depth: number;
	/** The name of the service that runs this call, which is the peer of the calls that it makes. */
	readonly service: string;
	/** The input in the schema version of `operation`, before validation. */
	readonly input: unknown;
	/** The input as the caller gave it. Digests use it, so that a retry after an update is still the same command. */
	readonly sent: SentInput;
	/** Whether the idempotency key is made here, so that no earlier attempt can have used it. */
	readonly hasNewKey: boolean;
	/** Whether the caller may only get the response of an earlier attempt, because its token has expired or its input is invalid. */
	onlyRecorded: boolean;
	/** Set if it runs for the call of an older version. */
	readonly forwarding: Forwarding | undefined;
	/** Whether the caller of a streaming query has the result of a command of the same trace, and waits for a change. */
	readonly followsCommand: boolean;
	/** See `InvokeOptions`. */
	readonly readsWhile: InvokeOptions['readsWhile'];
	/** Set when the handler of another command calls this one without a key. */
	readonly inner: InnerCommand | undefined;
	/** Set for a command that takes part in a transaction of another service. */
	readonly branch: Branch | undefined;
	/** See `InvokeOptions`. */
	readonly supervisor: Supervisor | undefined;
	/** Replaced while the handler of a supervised call runs. */
	heartbeat: (progress?: unknown) => void = ignoreHeartbeat;
	/** The state of a command; `undefined` for queries. */
	readonly command: CommandLife | undefined;
	/** The state of the calling command, whose effects include those of the commands that it calls. */
	readonly #above: CommandLife | undefined;
	readonly #host: Host;
	#idempotencyKey: string | undefined;
	#origin: WorkOrigin | undefined;
	#commandId: string | undefined;
	#innerCommands: InnerCommands | undefined;
	readonly #logger: Logger;

	constructor(parts: CallContextParts) {
		this.operation = parts.operation;
		this.trace = parts.trace;
		this.deadlineMs = parts.deadlineMs;
		this.priority = parts.parent?.priority ?? parts.priority ?? 'normal';
		const above = parts.parent instanceof CallContext ? parts.parent : parts;
		this.isAccepted =
			above.isAccepted === true ||
			this.priority === 'background' ||
			parts.supervisor !== undefined ||
			parts.journaledAs !== undefined;
		this.isIncoming = parts.isIncoming === true;
		this.isShardWide = parts.isShardWide === true;
		this.clientAddress = above.clientAddress;
		this.operatorRetries = above.operatorRetries ?? 0;
		this.principal = parts.principal;
		this.peer = parts.peer;
		this.isExternal = parts.isExternal;
		this.cancellation = parts.cancellation;
		this.consistency = parts.consistency ?? 'strong';
		this.seen = parts.seen;
		this.depth = parts.depth;
		this.service = parts.operation.service;
		this.input = parts.input;
		this.sent = parts.sent;
		this.onlyRecorded = parts.onlyRecorded;
		this.followsCommand = parts.followsCommand === true;
		this.readsWhile = parts.readsWhile;
		this.inner = parts.inner;
		this.branch = parts.branch;
		this.supervisor = parts.supervisor;
		this.#idempotencyKey = parts.idempotencyKey ?? parts.inner?.idempotencyKey;
		this.#origin =
			parts.origin ?? (parts.idempotencyKey === undefined ? parts.inner?.origin : clientOrigin);
		this.#commandId = parts.journaledAs;
		this.forwarding = parts.forwarding;
		this.hasNewKey = this.#idempotencyKey === undefined;
		if (parts.operation.kind === 'command') {
			this.command = new CommandLife(parts.journaledAs === undefined ? 'running' : 'journaled');
			this.#above = parts.parent instanceof CallContext ? parts.parent.command : undefined;
			if (this.#above !== undefined) this.#above.externalEffects++;
		}
		this.#host = parts.host;
		this.#logger = parts.logger;
	}

	/** Reports, at most once, that the command has failed without an effect. */
	tookNoEffect(): void {
		if (this.#above !== undefined) this.#above.externalEffects--;
	}

	get id(): string {
		return `${this.trace.traceId}-${this.trace.spanId}`;
	}

	/** The idempotency key of a command: that of its caller, or a new one. */
	get idempotencyKey(): string {
		const { clock, random } = this.#host;
		this.#idempotencyKey ??= `${reservedKeyPrefix}fresh:${uuidV7(clock, random)}`;
		return this.#idempotencyKey;
	}

	/** The source of a command and of its key. */
	get origin(): WorkOrigin {
		this.#origin ??= { kind: 'client', atMs: Math.floor(this.#host.clock.wallMs()) };
		return this.#origin;
	}

	get identity(): WorkIdentity {
		return identityOfWork(this.operation.address, this.principal, this.origin);
	}

	/**
	 * Whether the same command may come from a guest on one attempt and from a signed-in caller on the next: it
	 * is public, or the handler of such a command calls it.
	 */
	get takesGuests(): boolean {
		return this.operation.auth === 'public' || this.origin.takesGuests === true;
	}

	get commandId(): string {
		if (this.command === undefined) return this.id;
		if (this.#commandId !== undefined) return this.#commandId;
		const { operation, principal } = this;
		const { tenant, origin } = this.identity;
		const parts = [addressInIds(operation.address, origin), principal?.issuer, principal?.subject];
		const text = JSON.stringify(tenant === undefined ? parts : [...parts, tenant]);
		this.#commandId = uuidV8(this.#host.crypto.hmac(this.idempotencyKey, text));
		return this.#commandId;
	}

	get cause(): Cause {
		return { address: this.operation.address, id: this.commandId };
	}

	/** The commands that the handler of this one calls. */
	get innerCommands(): InnerCommands {
		const { operation, idempotencyKey, origin, takesGuests } = this;
		const { input } = this.forwarding?.sent ?? this.sent;
		this.#innerCommands ??= new InnerCommands(
			{ address: operation.address, idempotencyKey, origin, input, takesGuests },
			this.#host.crypto,
		);
		return this.#innerCommands;
	}

	get remainingMs(): number {
		if (this.deadlineMs === Number.POSITIVE_INFINITY) return this.deadlineMs;
		return Math.max(0, this.deadlineMs - this.#host.clock.monotonicMs());
	}

	get lastProgress(): unknown {
		const text = this.supervisor?.lastProgress;
		return text === undefined ? undefined : JSON.parse(text);
	}

	get scheduledAt(): Date | undefined {
		const atMs = this.#origin?.kind === 'schedule' ? this.#origin.atMs : undefined;
		return atMs === undefined ? undefined : new Date(atMs);
	}

	get signal(): AbortSignal {
		return this.cancellation.signal;
	}

	get errors(): ErrorMakersByName {
		return errorMakers(this.operation);
	}

	get traceHeaders(): Readonly<Record<string, string>> {
		return this.trace.headers;
	}

	get log(): Logger {
		return this.#logger;
	}
}

function ignoreHeartbeat(): void {}

export interface CallContextParts {
	readonly operation: Operation;
	readonly trace: TraceContext;
	readonly deadlineMs: number;
	readonly parent: Context | undefined;
	readonly principal: Principal | undefined;
	/** The calling service. */
	readonly peer: string | undefined;
	/** See `InvokeOptions`. */
	readonly isExternal: boolean;
	/** The priority of a call from another instance. */
	readonly priority: Priority | undefined;
	readonly isIncoming?: boolean;
	readonly isShardWide?: boolean;
	/** For a call without a parent in this process. */
	readonly isAccepted?: boolean | undefined;
	readonly clientAddress?: string | undefined;
	readonly operatorRetries?: number | undefined;
	readonly cancellation: Cancellation;
	readonly depth: number;
	readonly input: unknown;
	readonly sent: SentInput;
	readonly idempotencyKey: string | undefined;
	readonly onlyRecorded: boolean;
	readonly followsCommand?: boolean | undefined;
	readonly readsWhile?: InvokeOptions['readsWhile'];
	readonly inner: InnerCommand | undefined;
	readonly branch: Branch | undefined;
	readonly supervisor?: Supervisor | undefined;
	readonly consistency?: Consistency | undefined;
	readonly seen?: Seen | undefined;
	readonly origin?: WorkOrigin | undefined;
	readonly forwarding?: Forwarding | undefined;
	/** For code that a journal replays: the id of its command, which all its steps have. */
	readonly journaledAs?: string;
	readonly host: Host;
	readonly logger: Logger;
}

/** Tells the command of a context, if it has one, that its handler uses the platform. See `CommandLife.usePlatform`. */
export function usingPlatform<C extends Context | undefined>(context: C): C {
	if (context instanceof CallContext) context.command?.usePlatform();
	return context;
}
