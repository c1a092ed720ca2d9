import { type AdminContract, type AdminOperation, adminContract } from 'flotilla/admin';
import { z } from 'zod';

/** A fault ends by itself unless it is renewed in this time, because the drill may be killed. */
export const FAULT_TTL_MS = 2_000;

type Fault = AdminContract<{
	scope: 'process';
	commands: {
		set: AdminOperation<{ active: boolean; sparedPort?: number | undefined }, { active: boolean }>;
	};
}>;

function faultContract(name: string, description: string): Fault {
	const active = z.boolean().describe('Whether the fault lasts another two seconds, or ends now.');
	const sparedPort = z.int().optional().describe('A local port that keeps working.');
	return adminContract(name, {
		scope: 'process',
		commands: {
			set: { description, input: z.object({ active, sparedPort }), output: z.object({ active }) },
		},
	});
}

export const CutAdmin: Fault = faultContract(
	'drill-cut',
	'Break all network connections of a process.',
);
export const DelayAdmin: Fault = faultContract(
	'drill-delay',
	'Delay every call that a process serves.',
);
