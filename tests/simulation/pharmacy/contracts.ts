import { contract } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });

export const Pharmacy = contract('pharmacy', {
	version: 1,
	commands: {
		greet: { auth: 'user' },
		fill: { output: Id, auth: 'user' },
		cancel: { input: Id, auth: 'user' },
		revoke: { auth: 'user' },
		expire: { input: Id },
		bill: {},
	},
	events: { returned: { data: Id, key: 'id' }, expired: { data: Id, key: 'id' } },
});
