import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf, PrincipalSchema } from '../../admin/schemas.ts';
import type { HistoryEntry } from './definition.ts';
import type { ExportedEvent } from './transfer.ts';
import type { Verification } from './verification.ts';

/** Selects an aggregate, and a moment in its history. */
export interface AggregateSelection {
	readonly aggregate: string;
	readonly id: string;
	/** The tenant that has it. */
	readonly tenant?: string | undefined;
	/** As of this version. */
	readonly version?: number | undefined;
	/** As of this time, in milliseconds since 1970. */
	readonly atMs?: number | undefined;
	/** How many of the last events to return, 1 to 100. */
	readonly count: number;
}

/** The state of an aggregate, and its last events. */
export interface AggregateDetails {
	readonly version: number;
	readonly state: unknown;
	readonly history: readonly (Omit<HistoryEntry, Optional> &
		Partial<Pick<HistoryEntry, Optional>>)[];
}

/** JSON leaves out the fields that are `undefined`. */
type Optional = 'actor' | 'cause' | 'correlation';

const ChainHead = z.object({ position: z.int().min(0), hash: z.string() });

const Step = objectOf<Verification>({
	events: z.int(),
	chain: ChainHead,
	sealed: z.int(),
	anchor: ChainHead.optional(),
	stream: z.string().exactOptional(),
	isLogDamaged: z.boolean().exactOptional(),
	isDone: z.boolean().exactOptional(),
	findings: z.array(z.string()),
});

const Details = objectOf<AggregateDetails>({
	version: z.int(),
	state: z.unknown(),
	history: z.array(
		objectOf<AggregateDetails['history'][number]>({
			version: z.int(),
			id: z.string(),
			name: z.string(),
			data: z.unknown(),
			atMs: z.number(),
			actor: PrincipalSchema.optional(),
			cause: z.object({ address: z.string(), id: z.string() }).optional(),
			correlation: z.string().optional(),
			changes: z.array(
				z.object({
					path: z.string(),
					before: z.unknown().optional(),
					after: z.unknown().optional(),
				}),
			),
		}),
	),
});

const Exported = objectOf<ExportedEvent & { readonly position: number }>({
	position: z.int(),
	id: z.string(),
	event: z.string(),
	orderingKey: z.string(),
	data: z.string(),
	schemaVersion: z.int().optional(),
	context: z.string(),
	emittedAtMs: z.number(),
	person: z.string().exactOptional(),
	personal: z.string().exactOptional(),
	stream: z.string(),
	version: z.int(),
	hash: z.string(),
	secret: z.string().optional(),
});

/** The admin operations for event-sourced aggregates. */
export const AggregatesAdmin: AdminContract<{
	scope: 'service';
	queries: {
		list: AdminOperation<NoInput, { aggregate: string }>;
		show: AdminOperation<AggregateSelection, AggregateDetails>;
		verify: AdminOperation<
			{ from?: Verification | undefined; anchor?: Verification['anchor'] },
			Verification
		>;
		export: AdminOperation<
			{ keys?: boolean | undefined },
			ExportedEvent & { readonly position: number }
		>;
	};
	commands: { import: AdminOperation<{ lines: readonly string[] }, { imported: number }> };
}> = adminContract('aggregates', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the kinds of aggregates.',
			input: NoInput,
			output: z.object({ aggregate: z.string() }),
		},
		show: {
			description: 'Show the state and the last events of an aggregate.',
			input: objectOf<AggregateSelection>({
				aggregate: z.string(),
				id: z.string(),
				tenant: z.string().optional(),
				version: z.int().min(0).optional(),
				atMs: z.int().min(0).optional(),
				count: z.int().min(1).max(100),
			}),
			output: Details,
		},
		verify: {
			description:
				'Verify the next part of the hash chain. Repeat it until the result has `isDone`.',
			requiresService: true,
			input: z.object({
				from: Step.optional().describe('The result of the previous step.'),
				anchor: ChainHead.optional().describe(
					'In the first step: a head that the chain must contain.',
				),
			}),
			output: Step,
		},
		export: {
			description: 'List the events of all aggregates, in the form that `import` takes.',
			requiresService: true,
			input: z.object({
				keys: z.boolean().optional().describe('Include the encryption keys of personal data.'),
			}),
			output: Exported,
		},
	},
	commands: {
		import: {
			description:
				'Append the exported events that a service does not have yet, in one transaction.',
			requiresService: true,
			input: z.object({ lines: z.array(z.string()).describe('Exported events, each as JSON.') }),
			output: z.object({ imported: z.int() }),
		},
	},
});
