import { contract } from 'flotilla';
import { z } from 'zod';

const Hold = z.object({ spot: z.string(), by: z.string() });

/** A hold on a spot lasts ten seconds, in which its driver can take it. */
export const Parking = contract('parking', {
	version: 1,
	commands: {
		hold: { input: Hold, output: Hold, errors: { taken: Hold } },
		confirm: { input: Hold, output: Hold, errors: { tooLate: Hold } },
	},
});
