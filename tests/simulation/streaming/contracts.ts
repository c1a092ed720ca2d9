import { contract } from 'flotilla';
import { z } from 'zod';

const ById = z.object({ id: z.string() });
const Device = ById.extend({ deviceId: z.string() });
const errors = { declined: z.object({}) };

export const Plans = contract('plans', {
	version: 1,
	commands: {
		subscribe: { input: ById, auth: 'user' },
		cancel: { input: ById, auth: 'user' },
		register: { input: Device, auth: 'user' },
		signOut: { input: ById, auth: 'user' },
		rent: { input: ById, errors, auth: 'user' },
		renew: { input: ById },
	},
	events: {
		due: { data: ById.extend({ price: z.int() }), key: 'id' },
		registered: { data: Device, key: 'id' },
		signedOut: { data: ById.extend({ deviceIds: z.array(z.string()) }), key: 'id' },
	},
});

export const Billing = contract('billing', {
	version: 1,
	commands: {
		pay: { input: ById, auth: 'user' },
		charge: { input: ById },
		refund: { input: ById },
	},
	events: { paid: { data: ById, key: 'id' } },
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
