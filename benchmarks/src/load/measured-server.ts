/** A server in its own process: see `server-process.ts`. */
export interface MeasuredServer {
	readonly port: number;
	/** Absent if the load generator checks the effects in another way. */
	handlerRuns?(): number;
	/** Throws if a feature in the variant's name was not active. */
	prove?(): void | Promise<void>;
}

/** The exports of a server's module. */
export interface ServerModule {
	/** @param option Distinguishes servers of the same module; empty when none is given. */
	serve(option: string): Promise<MeasuredServer>;
}
