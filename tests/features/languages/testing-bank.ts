import { type ExternalServiceOptions, externalService } from '@flotilla/gateway/external-service';
import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const pin = z.string().meta({ writeOnly: true }).optional();
const Note = z.object({ key: z.string(), n: z.int() });
const events = { noted: { data: Note.extend({ pin }), key: 'key' } } as const;

/** Its server is not built on Flotilla. */
export const Ledger = contract('ledger', {
	version: 1,
	queries: {
		balance: {
			input: z.object({ account: z.string() }),
			output: z.object({ amount: z.int() }),
			http: 'GET /accounts/{account}',
			auth: 'user',
		},
	},
	commands: {
		charge: {
			input: z.object({ amount: z.int(), card: z.object({ pin }).optional() }),
			output: z.object({ left: z.int() }),
			errors: { tooPoor: z.object({ left: z.int() }) },
		},
	},
	events,
});

const Heard = Note.extend({ tenant: z.string().nullable() });

export const Till = contract('till', {
	version: 1,
	queries: { heard: { output: z.array(Heard) } },
	commands: {
		note: { input: Note.extend({ pin }) },
		chargeLater: { input: z.object({ amount: z.int() }) },
		who: {
			output: z.object({ id: z.string(), peer: z.string(), principal: z.unknown().optional() }),
		},
	},
	events,
});

const sql =
	'create table heard (place bigint not null, key text not null, n bigint not null, tenant text)';

const till = service(
	Till,
	{ needs: { ledger: Ledger }, migrations: [{ name: '0001-heard', sql }] },
	({ tx, read }) => ({
		queries: { heard: () => read((t) => t.all(Heard)`select * from heard order by place`) },
		commands: {
			note: (note) => tx((t) => t.emit.noted(note)),
			chargeLater: (input) =>
				tx((t) => t.enqueue.ledger.charge(input, { retry: { initialDelayMs: 1 } })),
			who: (_, { commandId, peer = '', principal }) => ({ id: commandId, peer, principal }),
		},
		on: {
			ledger: {
				noted: async ({ key, n }, { t, principal }) => {
					await t.run`
						insert into heard (place, key, n, tenant)
						select count(*), ${key}, cast(${n} as bigint), ${principal?.tenant ?? null} from heard where key = ${key}`;
				},
			},
		},
	}),
);

export function bank(options: Omit<ExternalServiceOptions, 'needs' | 'on'> = {}) {
	const needs = { till: Till };
	return app('bank', [
		till,
		externalService(Ledger, { ...options, needs, on: { till: ['noted'] } }),
	]);
}

export default bank({ image: 'ledger' });
