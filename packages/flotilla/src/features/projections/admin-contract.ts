import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../admin/contract.ts';
import { NoInput, objectOf } from '../../admin/schemas.ts';

/** One generation of the tables of a projection. During a rebuild there are two. */
export interface ProjectionProgress {
	readonly projection: string;
	readonly version: number;
	readonly generation: number;
	readonly state: 'building' | 'live' | 'retired';
	/** Why it makes no progress. */
	readonly error?: string | undefined;
	/** The number of positions that it has yet to read, gaps included. Absent while one of its logs is unavailable. */
	readonly lagPositions?: number | undefined;
	/** The age of the oldest event that it has yet to apply. */
	readonly lagSeconds?: number | undefined;
	/** While it builds: the positions that it reads in a second. */
	readonly perSecond?: number | undefined;
	/** While it builds: the remaining time at that rate. */
	readonly secondsLeft?: number | undefined;
}

/** The admin operations for projections. */
export const ProjectionsAdmin: AdminContract<{
	scope: 'service';
	queries: { list: AdminOperation<NoInput, ProjectionProgress> };
	commands: {
		rebuild: AdminOperation<{ projection: string }, { projection: string; generation: number }>;
	};
}> = adminContract('projections', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the projections, with their lag.',
			input: NoInput,
			output: objectOf<ProjectionProgress>({
				projection: z.string(),
				version: z.int(),
				generation: z.int(),
				state: z.enum(['building', 'live', 'retired']),
				error: z.string().optional(),
				lagPositions: z.number().optional(),
				lagSeconds: z.number().optional(),
				perSecond: z.number().optional(),
				secondsLeft: z.number().optional(),
			}),
		},
	},
	commands: {
		rebuild: {
			description: 'Start to rebuild a projection in new tables.',
			requiresService: true,
			input: z.object({ projection: z.string() }),
			output: z.object({ projection: z.string(), generation: z.int() }),
		},
	},
});
