// A late event revives a cancelled order. No table, column or state has an English name.
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Auftrag = Id.extend({ zustand: z.string() });

const Theke = contract('theke', {
	version: 1,
	queries: { zeige: { input: Id, output: Auftrag, errors: { unbekannt: Id } } },
	commands: { bestelle: { output: Id }, storniere: { input: Id, errors: { unbekannt: Id } } },
	events: { bestellt: { data: Id, key: 'id' } },
});
const Herd = contract('herd', { version: 1, events: { begonnen: { data: Id, key: 'id' } } });

const sql = 'create table auftraege (id text primary key, zustand text not null)';

const theke = service(
	Theke,
	{ needs: { herd: Herd }, migrations: [{ name: '0001', sql }] },
	({ read, tx }) => ({
		queries: {
			zeige: async ({ id }, { errors }) => {
				const found = await read((t) => t.first(Auftrag)`select * from auftraege where id = ${id}`);
				if (found === undefined) throw errors.unbekannt({ id });
				return found;
			},
		},
		commands: {
			bestelle: (_, { commandId: id }) =>
				tx(async (t) => {
					await t.run`insert into auftraege values (${id}, 'offen')`;
					t.emit.bestellt({ id });
					return { id };
				}),
			storniere: ({ id }, { errors }) =>
				tx(async (t) => {
					const { changes } = await t.run`update auftraege set zustand = 'weg' where id = ${id}`;
					if (changes === 0) throw errors.unbekannt({ id });
				}),
		},
		on: {
			herd: {
				begonnen: ({ id }, { t }) => t.run`update auftraege set zustand = 'kocht' where id = ${id}`,
			},
		},
	}),
);

const herd = service(Herd, { needs: { theke: Theke }, migrations: [] }, () => ({
	on: { theke: { bestellt: ({ id }, { t }) => void t.emit.begonnen({ id }) } },
}));

export default app('imbiss', [theke, herd]);
