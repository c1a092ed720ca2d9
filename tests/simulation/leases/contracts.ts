import { contract } from 'flotilla';
import { z } from 'zod';

export const Id = z.object({ id: z.string() });

export const Leases = contract('leases', {
	version: 1,
	commands: {
		start: { input: Id.extend({ label: z.string() }), auth: 'user', errors: { full: Id } },
		renew: { input: Id, auth: 'user', errors: { notAssigned: Id } },
		terminate: { input: Id, auth: 'user' },
		expire: { input: Id.extend({ term: z.int() }) },
	},
	events: { started: { data: Id, key: 'id' }, ended: { data: Id, key: 'id' } },
});
