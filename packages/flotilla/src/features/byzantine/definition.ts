import type { ErrorMakers } from '../../contract/client.ts';
import type { Contract } from '../../contract/contract.ts';
import type { CommandDefinition } from '../../contract/definition.ts';
import type { Handler } from '../../service/environment.ts';
import type { AnyHandler } from '../../service/service.ts';

/** The protocol and the first state of a machine. */
export interface StateMachineOptions<State> {
	readonly protocol: 'pbft';
	/** A JSON object, the same at all members. It may grow to 1 MiB. */
	readonly initial: State;
}

/**
 * A synchronous function for each operation. Every member runs it, so it must depend only on its arguments.
 * A command changes `state` in place; if it throws, nothing has changed.
 */
export type StateMachineHandlers<C, State> =
	C extends Contract<string, infer D>
		? {
				readonly [Kind in keyof D & ('commands' | 'queries')]: {
					readonly [Name in keyof D[Kind]]: MachineHandler<D[Kind][Name], State>;
				};
			}
		: never;

type MachineHandler<D, State> = D extends CommandDefinition
	? (
			state: State,
			input: Parameters<Handler<D>>[0],
			call: {
				/** The member that took the call, proven by its signature. */
				readonly member: string;
				readonly errors: ErrorMakers<D>;
			},
		) => Awaited<ReturnType<Handler<D>>>
	: never;

/** The settings of a machine at one member: `settings.vouchers` of `run()`, or `VOUCHERS_PRIVATE_KEY`. */
export interface StateMachineSettings {
	/** The name of this member. */
	readonly member: string;
	/** 4 or 7 members by name, each with its `host:port` and its Ed25519 key: `x` of the JWK. */
	readonly members: Readonly<
		Record<string, { readonly address: string; readonly publicKey: string }>
	>;
	/** The Ed25519 key of this member: `d` of the JWK. */
	readonly privateKey: string;
	/** At least 16 characters that all members know. It keeps attackers off the port; use no fleet token. */
	readonly token: string;
	/** The local interface to listen on. Default: the host of the member's own address. */
	readonly listenHost?: string;
}

/** A machine without its types. */
export interface MachineDefinition {
	readonly contract: Contract;
	readonly initial: object;
	readonly handlers: Readonly<Record<string, (state: never, input: never, call: never) => unknown>>;
}

/** The part of the environment that `feature.ts` adds. */
export interface MachineEnvironment {
	/** Makes this process a member, and returns the handler of all operations. */
	readonly join: (definition: MachineDefinition, settings: StateMachineSettings) => AnyHandler;
}
