import { contract, stream } from 'flotilla';
import { download, file } from 'flotilla/files';
import { z } from 'zod';

const Id = z.object({ id: z.uuid() });
export const Paper = Id.extend({ name: z.string(), summary: z.string().nullable() });
const Decision = z.object({ request: z.uuid(), approved: z.boolean() });

/** A review streams the model's text, and the request for an editor's decision. */
const Piece = z.union([z.string(), z.object({ request: z.uuid(), summary: z.string() })]);
export type Piece = z.infer<typeof Piece>;

export const Papers = contract('papers', {
	version: 1,
	queries: {
		list: {
			description:
				'Lists the 100 newest papers of the organization. A published one has a summary.',
			output: z.object({ papers: z.array(Paper) }),
			http: 'GET /papers',
			auth: 'member',
		},
		content: {
			input: Id,
			output: download(),
			errors: { notFound: Id },
			http: 'GET /papers/{id}/content',
			auth: 'member',
		},
		follow: {
			input: Id.extend({ token: z.string().optional() }),
			output: stream(
				z.object({
					token: z.string(),
					reset: z.boolean(),
					pieces: z.array(Piece),
					state: z.string(),
				}),
			),
			http: { route: 'GET /papers/{id}/review', resume: 'token' },
			auth: 'member',
		},
	},
	commands: {
		upload: {
			input: z.object({ paper: file({ maxBytes: 50_000_000, types: ['text/*'] }) }),
			output: Id,
			http: 'POST /papers',
			auth: 'member',
		},
		write: {
			description: 'Adds a paper with this text. An editor decides whether it is published.',
			input: z.object({ name: z.string().min(1).max(100), text: z.string().max(100_000) }),
			output: Id,
			auth: 'member',
		},
		decide: { input: Id.extend(Decision.shape), http: 'POST /papers/{id}:decide', auth: 'editor' },
		review: { input: Id, pieces: Piece },
		publish: { input: Id.extend({ summary: z.string() }) },
	},
	signals: { decision: { data: Decision, key: 'request' } },
});
