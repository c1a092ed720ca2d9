// Each kind of work writes as many bytes as its small input says.
import { type App, app, contract, service } from 'flotilla';
import { inboundConnector } from 'flotilla/connectors';
import { aggregate } from 'flotilla/event-sourcing';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

const Item = z.object({ id: z.string(), bytes: z.int() });
const kinds = z.enum(['job', 'event', 'projection']);

export const Source = contract('source', {
	version: 1,
	commands: {
		submit: { input: z.object({ kind: kinds, items: z.array(Item) }) },
		storeAtomically: { input: Item },
	},
	events: { event: { data: Item, key: 'id' }, projection: { data: Item, key: 'id' } },
});
export const Store = contract('store', {
	version: 1,
	commands: { store: { input: Item }, grow: { input: Item, output: z.int() } },
});
const Partner = contract('partner', {
	version: 1,
	events: { sent: { data: z.object({ id: z.string(), text: z.string() }), key: 'id' } },
});

const source = service(
	Source,
	{ needs: { store: Store }, migrations: [] },
	({ tx, atomic, call }) => ({
		commands: {
			submit: ({ kind, items }) =>
				tx((t) => {
					for (const item of items) {
						if (kind === 'job') t.enqueue.store.store(item);
						else t.emit[kind](item);
					}
				}),
			storeAtomically: (item) => atomic(() => call.store.store(item)),
		},
	}),
);

const projected = projection('projected', {
	version: 1,
	tables: { blobs: { columns: 'id text primary key, data bytea' } },
	from: { source: Source },
	on: {
		source: {
			projection: ({ id, bytes }, { t, tables }) =>
				t.run`insert into ${tables.blobs} values (${id}, zeroblob(${bytes}))`,
		},
	},
});

const Text = aggregate('text', {
	state: z.string(),
	initial: '',
	events: { grown: z.object({ bytes: z.int() }) },
	evolve: { grown: (text, { bytes }) => text + '€'.repeat(bytes / 3) },
});

const store = service(
	Store,
	{
		needs: { source: Source },
		migrations: [{ name: '0001', sql: 'create table blobs (id text primary key, data bytea)' }],
		projections: [projected],
		aggregates: [Text],
	},
	({ tx }) => ({
		commands: {
			store: ({ id, bytes }) =>
				tx(async (t) => void (await t.run`insert into blobs values (${id}, zeroblob(${bytes}))`)),
			grow: ({ id, bytes }) =>
				tx(async (t) => (await Text.change(t, id, () => [{ grown: { bytes } }])).version),
		},
		on: {
			source: {
				event: async ({ id, bytes }, { t }) =>
					void (await t.run`insert into blobs values (${id}, zeroblob(${bytes}))`),
			},
		},
	}),
);

/** A message is an item as JSON, perhaps padded with spaces. */
const partner = inboundConnector(Partner, {
	topic: 'items',
	types: { sent: 'sent' },
	decode: ({ body }) => {
		const { id, bytes } = Item.parse(JSON.parse(new TextDecoder().decode(body)));
		return { type: 'sent', data: { id, text: '€'.repeat(bytes / 3) } };
	},
});

const sizes: App = app('sizes', [source, store, partner]);
export default sizes;
