// The process of a client: `node client-process.ts BASE_URL typed|fetch`. Only its own CPU time is measured, so it checks
// no more than the ids of a response.
import assert from 'node:assert/strict';
import { httpClient } from 'flotilla/client';
import { serveParent } from '../harness/child-process.ts';
import { Store } from './store/contract.ts';
import { Item, Items, type Paging } from './store/model.ts';

const LIMIT = 5_000;
const [baseUrl = '', kind] = process.argv.slice(2);

const fetched = async (path: string) => (await fetch(`${baseUrl}/v1${path}`)).json();
const client =
	kind === 'typed'
		? httpClient(Store, { baseUrl })
		: {
				get: async ({ id }: { id: number }) => Item.parse(await fetched(`/items/${id}`)),
				list: async ({ after, limit }: Paging) =>
					Items.parse(await fetched(`/items?after=${after}&limit=${limit}`)),
			};

let operations = 0;
const nextId = () => 1 + (operations++ % LIMIT);

const calls = {
	get: async (count: number) => {
		for (let left = count; left > 0; left--) {
			const id = nextId();
			assert.equal((await client.get({ id })).id, id);
		}
	},
	list: async (count: number) => {
		for (let left = count; left > 0; left--) {
			const after = nextId();
			const { items } = await client.list({ after, limit: LIMIT });
			assert.deepEqual([items.length, items.at(-1)?.id], [LIMIT, after + LIMIT]);
		}
	},
};
export type ClientCalls = typeof calls;

serveParent(async () => calls);
process.on('disconnect', () => process.exit());
