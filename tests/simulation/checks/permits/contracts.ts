import { contract } from 'flotilla';
import { z } from 'zod';

const Empty = z.object({});
const ById = z.object({ id: z.string() });
const Score = ById.extend({ score: z.int().min(1).max(3) });
const ofUser = { input: ById, errors: { notFound: Empty, closed: Empty }, auth: 'user' } as const;

export const Permits = contract('permits', {
	version: 1,
	commands: {
		request: { output: ById, auth: 'user' },
		extend: ofUser,
		withdraw: ofUser,
		grade: { ...ofUser, input: Score, auth: 'clerk' },
		revoke: { ...ofUser, auth: 'clerk' },
		expire: { input: ById },
		print: { input: ById },
	},
	events: { graded: { data: Score, key: 'id' } },
});
