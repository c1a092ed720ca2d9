import {
	app,
	contract,
	type Saga,
	type SagaBatch,
	service,
	stream,
	type Transaction,
} from 'flotilla';
import type { byTenant } from 'flotilla/shards';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Batch = z.object({
	token: z.string(),
	reset: z.boolean(),
	pieces: z.array(z.string()),
	state: z.string(),
});

export const Stories = contract('stories', {
	version: 1,
	queries: {
		follow: {
			input: Id.extend({ token: z.string().optional() }),
			output: stream(Batch),
			http: { route: 'GET /stories/{id}', resume: 'token' },
			auth: 'public',
		},
		status: { input: Id, output: z.string() },
	},
	commands: {
		start: { input: Id, auth: 'public' },
		tell: { input: z.object({ round: z.int() }), pieces: z.string(), errors: { dull: Id } },
		silent: { input: z.object({ round: z.int() }) },
		act: {},
	},
	signals: {
		stop: {},
		rated: { data: z.object({ stars: z.int() }) },
		voted: { data: z.object({ on: z.string(), isYes: z.boolean() }), key: 'on' },
	},
});

type NoNeeds = Record<never, never>;
export type Teller = (
	s: Saga<typeof Stories, NoNeeds>,
	parts: { readonly round: number; readonly dull: () => Error },
) => Promise<unknown>;
export type StoriesTransaction = Transaction<typeof Stories>;

/** An app whose saga a test writes. Its command `act` runs the function in `next.act`. */
export function storiesApp(
	tell: Teller,
	options: { readonly sharded?: ReturnType<typeof byTenant> } = {},
) {
	const next: { act: (t: StoriesTransaction) => Promise<unknown> } = { act: async () => {} };
	const stories = service(Stories, { migrations: [], ...options }, (environment) => {
		const { tx, saga, sagaStream, sagaStatus } = environment;
		return {
			queries: {
				follow: ({ id, token }) => sagaStream.tell(id, { token }),
				status: async ({ id }) => (await sagaStatus(id))?.state ?? 'none',
			},
			commands: {
				start: ({ id }) => tx(async (t) => void (await t.startSaga.tell({ round: 1 }, { id }))),
				tell: ({ round }, { errors }) =>
					saga(async (s) => void (await tell(s, { round, dull: () => errors.dull({ id: '' }) }))),
				silent: ({ round }) => saga(async (s) => void (await tell(s, { round, dull: Error }))),
				act: () => tx(async (t) => void (await next.act(t))),
			},
		};
	});
	return { app: app('stories', [stories]), next };
}

/** Follows a stream as a page would. */
export class Reader {
	text = '';
	token: string | undefined;
	state = '';
	/** The texts that resets have dropped. */
	readonly dropped: string[] = [];
	batches = 0;

	/** Reads until a condition holds or the stream ends, and disconnects. */
	async read(
		client: {
			follow(input: {
				id: string;
				token?: string | undefined;
			}): AsyncIterable<Omit<SagaBatch<string>, 'state'> & { state: string }>;
		},
		until?: (reader: Reader) => boolean,
	): Promise<this> {
		for await (const batch of client.follow({ id: 'one', token: this.token })) {
			if (batch.reset && this.text !== '') this.dropped.push(this.text);
			this.text = (batch.reset ? '' : this.text) + batch.pieces.join('');
			this.token = batch.token;
			this.state = batch.state;
			this.batches++;
			if (until?.(this)) break;
		}
		return this;
	}
}
