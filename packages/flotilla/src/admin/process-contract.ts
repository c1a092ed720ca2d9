import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import { NoInput, objectOf } from './schemas.ts';

/** The connection from a process to one instance of a service that it calls. */
export interface LinkStatus {
	/** The called service, with its major version. */
	readonly service: string;
	/** `10.0.0.4:7400` */
	readonly endpoint: string;
	/** `null` while it is not connected. */
	readonly instance: string | null;
	readonly breaker: 'closed' | 'open' | 'half-open';
	readonly lastFailure: string | null;
}

/** A process, or one of its worker threads. */
export interface ProcessStatus {
	readonly app: string;
	readonly instance: string;
	readonly processId: number;
	/** Its services, with their major versions. */
	readonly serves: readonly string[];
	readonly startedAtMs: number;
	/** Where other processes reach it, `127.0.0.1:7400`; `null` if it only calls. */
	readonly endpoint: string | null;
	/** How long its event loop has been busy since the start. */
	readonly busyMs: number;
	/** The CPU time of all threads of the process since the start. */
	readonly cpuMs: number;
	readonly residentBytes: number;
	readonly links: readonly LinkStatus[];
}

/** The admin operations behind `flotilla status`. */
export const ProcessesAdmin: AdminContract<{
	scope: 'process';
	queries: { list: AdminOperation<NoInput, ProcessStatus> };
}> = adminContract('processes', {
	scope: 'process',
	queries: {
		list: {
			description: 'List the processes, with their resource usage and connections.',
			input: NoInput,
			output: objectOf<ProcessStatus>({
				app: z.string(),
				instance: z.string(),
				processId: z.int(),
				serves: z.array(z.string()),
				startedAtMs: z.number(),
				endpoint: z.string().nullable(),
				busyMs: z.number(),
				cpuMs: z.number(),
				residentBytes: z.number(),
				links: z.array(
					objectOf<LinkStatus>({
						service: z.string(),
						endpoint: z.string(),
						instance: z.string().nullable(),
						breaker: z.enum(['closed', 'open', 'half-open']),
						lastFailure: z.string().nullable(),
					}),
				),
			}),
		},
	},
});
