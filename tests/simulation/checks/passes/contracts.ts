import { contract } from 'flotilla';
import { z } from 'zod';

const Empty = z.object({});
const ById = z.object({ id: z.string() });
const byId = { input: ById };
const ofGuest = { ...byId, errors: { notFound: Empty, noPass: Empty }, auth: 'guest' } as const;
const OfPass = z.object({ passId: z.string(), guestId: z.string() });

export const Gates = contract('gates', {
	version: 1,
	commands: { ping: {}, occupy: { ...byId, errors: { inUse: Empty } } },
});

export const Passes = contract('passes', {
	version: 1,
	queries: { get: ofGuest },
	commands: {
		ping: { auth: 'public' },
		issue: ofGuest,
		pay: ofGuest,
		takeOver: ofGuest,
		expire: byId,
		giveBack: byId,
		enter: byId,
		rentLocker: { ...byId, errors: { noLocker: Empty } },
		remindLater: byId,
		remind: { input: ById.extend({ atMs: z.number() }) },
	},
	events: {
		issued: { data: OfPass, key: 'passId' },
		paid: { data: OfPass, key: 'passId' },
		returned: { data: OfPass.extend({ receiptId: z.string() }), key: 'passId' },
		entered: { data: OfPass.extend({ gate: z.string() }), key: 'passId' },
	},
});
