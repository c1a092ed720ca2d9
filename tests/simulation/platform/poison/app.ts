// One handler of each kind of durable work. Each kills its process at the item `poison`.
import { channel } from 'node:diagnostics_channel';
import { type App, app, contract, service } from 'flotilla';
import { inboundConnector } from 'flotilla/connectors';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

export const kinds = ['job', 'event', 'saga', 'projection', 'connector'] as const;
export type Kind = (typeof kinds)[number];

/** The test subscribes to this channel, and ends the process if a message has `isPoison`. */
export const handled = 'poison.handled';

export interface Handled {
	readonly kind: Kind;
	readonly item: string;
	readonly isPoison: boolean;
}

function handle(kind: Kind, item: string): void {
	const isPoison = item === 'poison';
	channel(handled).publish({ kind, item, isPoison } satisfies Handled);
	// The code of a simulated process continues up to its next wait.
	if (isPoison) throw new Error('the process has ended');
}

const Item = z.object({ item: z.string() });
const Batch = z.object({ kind: z.enum(kinds), items: z.array(z.string()) });

export const Source = contract('source', {
	version: 1,
	commands: { submit: { input: Batch } },
	events: { event: { data: Item, key: 'item' }, projection: { data: Item, key: 'item' } },
});
const Victim = contract('victim', {
	version: 1,
	commands: { job: { input: Item }, saga: { input: Item } },
});
const Partner = contract('partner', { version: 1, events: { sent: { data: Item, key: 'item' } } });

const source = service(Source, { needs: { victim: Victim }, migrations: [] }, ({ tx }) => ({
	commands: {
		submit: ({ kind, items }) =>
			tx((t) => {
				for (const item of items) {
					if (kind === 'job' || kind === 'saga') t.enqueue.victim[kind]({ item });
					else if (kind !== 'connector') t.emit[kind]({ item });
				}
			}),
	},
}));

const items = projection('items', {
	version: 1,
	tables: { items: { columns: 'item text primary key' } },
	from: { source: Source },
	on: {
		source: {
			projection: ({ item }, { t, tables }) => {
				handle('projection', item);
				return t.run`insert into ${tables.items} values (${item})`;
			},
		},
	},
});

const victim = service(
	Victim,
	{ needs: { source: Source }, migrations: [], projections: [items] },
	({ saga }) => ({
		commands: {
			job: ({ item }) => handle('job', item),
			saga: ({ item }) =>
				saga(async (s) => {
					// Lets the job that has started the saga end first.
					await s.sleep('pause', 100);
					await s.step('handle', () => handle('saga', item));
				}),
		},
		on: { source: { event: ({ item }) => handle('event', item) } },
	}),
);

const partner = inboundConnector(Partner, {
	topic: 'items',
	types: { sent: 'sent' },
	decode: ({ body }) => {
		const item = new TextDecoder().decode(body);
		handle('connector', item);
		return { type: 'sent', data: { item } };
	},
});

const poison: App = app('poison', [source, victim, partner]);
export default poison;
