import { z } from 'zod';
import { type AdminContract, type AdminOperation, adminContract } from '../../../admin/contract.ts';
import { objectOf } from '../../../admin/schemas.ts';

/** The jobs that one service enqueues for one command. The limits are those of the process that responds. */
export interface LaneSummary {
	/** `mailer@1/receipt` */
	readonly command: string;
	readonly isPaused: boolean;
	/** The jobs that hold a slot, in all instances. */
	readonly running: number;
	readonly concurrency?: number | undefined;
	readonly perSecond?: number | undefined;
	readonly concurrencyPerGroup?: number | undefined;
}

/** Selects the lanes of a command. */
export interface ByCommand {
	/** `mailer.receipt` or `mailer@1/receipt`. Either selects all versions of the command. */
	readonly command: string;
}

const LaneSummary = objectOf<LaneSummary>({
	command: z.string(),
	isPaused: z.boolean(),
	running: z.int(),
	concurrency: z.int().optional(),
	perSecond: z.number().optional(),
	concurrencyPerGroup: z.int().optional(),
});

const ByCommand = objectOf<ByCommand>({
	command: z.string().describe('The command, such as mailer.receipt or mailer@1/receipt.'),
});

/** The admin operations behind `flotilla jobs lanes`, `pause` and `resume`. */
export const LanesAdmin: AdminContract<{
	scope: 'service';
	queries: { list: AdminOperation<Record<string, never>, LaneSummary> };
	commands: {
		pause: AdminOperation<ByCommand, LaneSummary>;
		resume: AdminOperation<ByCommand, LaneSummary>;
	};
}> = adminContract('lanes', {
	scope: 'service',
	queries: {
		list: {
			description: 'List the lanes of jobs that are paused, have limits, or run a job.',
			input: objectOf<Record<string, never>>({}),
			output: LaneSummary,
		},
	},
	commands: {
		pause: {
			description:
				'Start no more jobs of a command, in any instance, until it is resumed. Running ones continue.',
			input: ByCommand,
			output: LaneSummary,
		},
		resume: {
			description: 'Start the jobs of a paused command again.',
			input: ByCommand,
			output: LaneSummary,
		},
	},
});
