// A service that is the same in each major version. `29348c29` ran it too: see `earlier-data.ts`.
import { type App, app, contract, olderVersion, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import type { Fleet } from 'flotilla/run';
import { z } from 'zod';

const Id = z.object({ id: z.string() });

const ledgerIn = (version: number) =>
	contract('ledger', {
		version,
		queries: {
			entries: { output: z.array(z.string()) },
			outcome: { input: Id, output: z.string() },
		},
		commands: {
			book: { input: Id },
			open: { input: Id },
			pay: { input: Id.extend({ by: z.string() }) },
			collect: { output: z.string() },
		},
		events: { booked: { data: Id, key: 'id' }, closed: { data: Id, key: 'id' } },
	});

const Second = ledgerIn(2);

export const ledgerFor = (fleet: Fleet, tenant?: string) =>
	fleet.client(
		Second,
		tenant === undefined
			? {}
			: { principal: { issuer: 'test', subject: 'ada', tenant, scopes: [] } },
	);

/** @param applied Gets the id of each event that the projection applies. */
export function ledger(version: number, applied: string[] = []): App {
	const Ledger = version === 2 ? Second : ledgerIn(version);
	const all = projection('all', {
		version: 1,
		// The default looks like an address, and must stay as it is.
		tables: { events: { columns: "id text not null, source text default 'books@2/import'" } },
		from: { self: Ledger },
		on: {
			self: {
				booked: ({ id }, { t, tables }) => {
					applied.push(id);
					return t.run`insert into ${tables.events} (id) values (${id})`;
				},
				closed: () => {},
			},
		},
	});
	const own = service(Ledger, { migrations: [], projections: [all] }, (env) => ({
		queries: {
			entries: async () => {
				const rows = await env.read((t) => t.all(Id)`select id from ${all.tables.events}`);
				return rows.map(({ id }) => id);
			},
			outcome: ({ id }) => env.sagaResult.collect(id),
		},
		commands: {
			book: (entry) => env.tx((t) => t.emit.booked(entry)),
			open: ({ id }) => env.tx(async (t) => void (await t.startSaga.collect(undefined, { id }))),
			pay: ({ id, by }) => env.tx(async (t) => void (await t.signal(id, 'paid', by))),
			collect: () => env.saga((s) => s.wait('paid', z.string())),
		},
	}));
	return app('ledger', version === 2 ? [own] : [own, olderVersion(Second, Ledger, {})]);
}
