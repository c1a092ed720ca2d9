import type { Flags, GatewayAddresses } from '@flotilla/server/cli';

/** The default of `limits.drainMs` in development, so that an open stream delays a restart only briefly. */
export const DRAIN_MS = 2_000;

/** The arguments of `flotilla dev`. */
export interface DevRequest {
	/** The path as typed. */
	readonly path: string | undefined;
	readonly flags: Flags;
	/** The arguments after `--`. */
	readonly arguments: readonly string[];
	/** The files of `--env-file`. By default, `.env` of the project. */
	readonly envFiles: readonly string[] | undefined;
}

/** The request to the child process, as JSON in its first argument. */
export interface ChildRequest extends DevRequest {
	/** Whether it waits for a message before it loads the app. It answers with `begun`, or ends. */
	readonly isSpare: boolean;
}

/** A message from the child process. */
export type DevMessage =
	| { readonly kind: 'file'; readonly path: string; readonly version: string }
	| { readonly kind: 'begun' }
	| { readonly kind: 'script' }
	| ({ readonly kind: 'running' } & RunningMessage);

export interface RunningMessage extends GatewayAddresses {
	readonly app: string;
	readonly processId: number;
	readonly data: string;
	readonly drainMs: number;
	/** A shell command that calls an operation of the app; absent if no operation is reachable. */
	readonly call?: string;
	/** Why there is no developer token. */
	readonly noDeveloper?: string;
	/** The port that the operating system chose. The next start uses it again. */
	readonly chosenPort?: number;
}
