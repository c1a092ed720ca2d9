import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.string() });
const errors = { declined: z.object({}) };

export const Plans = contract('plans', {
	version: 1,
	commands: {
		rent: { input: ById, errors, auth: 'user' },
	},
});

export const Billing = contract('billing', {
	version: 1,
	commands: {
		ping: { auth: 'user' },
		charge: { input: ById },
		refund: { input: ById },
	},
});

export const Players = contract('players', {
	version: 1,
	commands: {
		grant: { input: ById },
		revoke: { input: ById },
		takeSlot: { input: ById },
		freeSlot: { input: ById },
	},
});
