import { contract } from 'flotilla';
import { z } from 'zod';

const ByBerth = z.object({ berthId: z.string() });
const Booking = ByBerth.extend({ isPaid: z.boolean() });
const ByBoat = z.object({ boatId: z.string() });

export const Berths = contract('berths', {
	version: 1,
	queries: { list: { output: z.array(ByBerth) } },
	commands: {
		book: { input: Booking, auth: 'user', errors: { occupied: ByBerth, unpaid: ByBerth } },
		request: { input: Booking, auth: 'user' },
		leave: { input: ByBerth, auth: 'user' },
		inspect: { input: ByBerth },
		charge: { input: ByBerth.extend({ amount: z.int() }) },
		ban: { input: ByBoat },
	},
	events: {
		banned: { data: ByBoat, key: 'boatId' },
	},
});
