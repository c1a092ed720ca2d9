/** A server in its own process: see `server-process.ts`. */
export interface MeasuredServer {
	readonly port: number;
	handlerRuns(): number;
	/** Throws if a feature in the variant's name was not active. */
	prove?(): void | Promise<void>;
}

/** The exports of a server's module. */
export interface ServerModule {
	/** @param option Distinguishes servers of the same module; empty when none is given. */
	serve(option: string): Promise<MeasuredServer>;
}

/** The message of a server's process when it listens. */
export interface Listening {
	readonly port: number;
}

/** The requests to that process. */
export type Question = 'runs' | 'prove';
export type Reply = { readonly runs: number } | { readonly failed: string | undefined };
