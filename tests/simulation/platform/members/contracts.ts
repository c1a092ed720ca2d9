import { contract } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Person = z.object({ person: z.string() });
export const Signed = Id.extend({ person: z.string(), name: z.string().optional() });
export const CardState = z.object({ points: z.number(), name: z.string().optional() });
/** `worth` is the number of points that the responding version gives for a stamp. */
const Card = CardState.extend({ version: z.number(), worth: z.number() });

export const Members = contract('members', {
	version: 1,
	commands: {
		sign: { input: Signed, output: Card, errors: { taken: z.object({ name: z.string() }) } },
		stamp: {
			input: Id.extend({ times: z.int(), expect: z.int().optional() }),
			output: Card,
			errors: { stale: z.object({ version: z.int() }) },
		},
		forget: { input: Person },
	},
	queries: { card: { input: Id.extend({ version: z.int().optional() }), output: Card } },
	events: {
		signed: { data: Signed, key: 'id', personal: { of: 'person', fields: ['name'] } },
		forgotten: { data: Person, key: 'person', erases: true },
	},
});

export const Letters = contract('letters', { version: 1 });
