import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from './contract.ts';
import { NoInput, objectOf, type SchemaOf } from './schemas.ts';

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
	/** The host name of its machine, container or pod. */
	readonly machine?: string | undefined;
	/** Its release, or else `FLOTILLA_IMAGE`, which `flotilla deploy` sets. */
	readonly version?: string | undefined;
	/** Its services, with their major versions. */
	readonly serves: readonly string[];
	/** The shard that it serves; absent if none of its services is sharded. */
	readonly shard?: number | undefined;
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

/** The schema of a `ProcessStatus`. */
export const ProcessStatus: SchemaOf<ProcessStatus> = objectOf<ProcessStatus>({
	app: z.string(),
	instance: z.string(),
	processId: z.int(),
	machine: z.string().optional(),
	version: z.string().optional(),
	serves: z.array(z.string()),
	shard: z.int().optional(),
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
});

/** Whether a process can do its work, and the state of the databases and services that it needs. */
export interface ProcessHealth {
	readonly ready: boolean;
	readonly parts: readonly {
		readonly name: string;
		readonly ok: boolean;
		readonly reason?: string | undefined;
	}[];
}

/** The schema of a `ProcessHealth`. */
export const ProcessHealth: SchemaOf<ProcessHealth> = objectOf<ProcessHealth>({
	ready: z.boolean(),
	parts: z.array(z.object({ name: z.string(), ok: z.boolean(), reason: z.string().optional() })),
});

/** The admin operations behind `flotilla status`. */
export const ProcessesAdmin: AdminContract<{
	scope: 'process';
	queries: {
		list: AdminOperation<NoInput, ProcessStatus>;
		health: AdminOperation<NoInput, ProcessHealth>;
	};
}> = adminContract('processes', {
	scope: 'process',
	queries: {
		list: {
			description: 'List the processes, with their resource usage and connections.',
			input: NoInput,
			output: ProcessStatus,
		},
		health: {
			description: 'Check whether each process is ready, as its /health/ready does.',
			input: NoInput,
			output: ProcessHealth,
		},
	},
});
