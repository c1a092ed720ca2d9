import { contract } from 'flotilla';
import { z } from 'zod';

export const Id = z.object({ id: z.string() });

export const Leases = contract('leases', {
	version: 1,
	commands: {
		start: { input: Id.extend({ label: z.string() }), auth: 'user', errors: { full: Id } },
		terminate: { input: Id, auth: 'user' },
	},
	events: { started: { data: Id, key: 'id' }, ended: { data: Id, key: 'id' } },
});
