// An app that records, in every kind of callback, which async context and which tenant it sees.
import { AsyncLocalStorage } from 'node:async_hooks';
import {
	type App,
	app,
	type Client,
	type Contract,
	contract,
	type Principal,
	type Service,
	service,
	stream,
} from 'flotilla';
import { feature } from 'flotilla/feature';
import { locks } from 'flotilla/locks';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

/** Stands for the store of a logger, a tracer or an error reporter. It holds the path of nested scopes. */
const store = new AsyncLocalStorage<string>();

/** Runs `work` in a nested scope, so that an inherited context shows in the path. */
export function inScope<T>(name: string, work: () => T): T {
	return store.run(`${store.getStore() ?? ''}/${name}`, work);
}

/** Every place that the app must have reached after `visit`. */
export const places: readonly string[] = [
	'broadcast subscriber',
	'election',
	'event stream',
	'job',
	'job tx',
	'live',
	'lock',
	'projection',
	'read',
	'read after a projection',
	'resilient',
	'saga',
	'saga compensation',
	'saga step',
	'saga step after a sleep',
	'saga tx',
	'start',
	'stream',
	'stream cleanup',
	'subscriber',
	'timer',
	'tx',
];

const Visit = z.object({ tenant: z.string() });
const Report = z.object({ reached: z.array(z.string()), wrong: z.array(z.string()) });
const Token = z.object({ token: z.string() });

const Observer = contract('observer', {
	version: 1,
	queries: {
		look: { input: Visit.extend(Token.shape) },
		watch: { input: Visit, output: stream(Visit) },
		report: { output: Report },
	},
	commands: {
		write: { input: Visit, output: Token },
		work: { input: Visit },
		travel: { input: Visit, errors: { cancelled: Visit } },
	},
	events: {
		written: { data: Visit, key: 'tenant' },
		announced: { data: Visit, key: 'tenant', reach: 'every instance' },
	},
});

function observer(): Service {
	const reached = new Set<string>();
	const wrong = new Set<string>();
	let currentTenant: () => string | undefined;

	/** Records what the running code sees, if that is not the expected scope and tenant. */
	const expect = (place: string, scope: string | undefined, tenant: string | undefined): void => {
		reached.add(place);
		const seen = { scope: store.getStore(), tenant: currentTenant() };
		if (seen.scope === scope && seen.tenant === tenant) return;
		wrong.add(`${place} of ${tenant} ran in ${JSON.stringify(seen)}`);
	};

	const written = projection('written', {
		version: 1,
		tables: { events: { columns: 'id text primary key' } },
		from: { observer: Observer },
		on: {
			observer: {
				written: async ({ tenant }, { t, tables, id, tenant: ofEvent }) => {
					await t.run`insert into ${tables.events} values (${id})`;
					expect('projection', undefined, tenant);
					expect('projection', undefined, ofEvent);
				},
			},
		},
	});

	const options = { needs: { observer: Observer }, migrations: [], projections: [written] };
	return service(Observer, { ...options, uses: [locks] }, (environment) => {
		const { tx, read, live, events, saga, lock, resilient } = environment;
		currentTenant = environment.currentTenant;
		return {
			start: () => expect('start', undefined, undefined),
			elect: { leader: () => expect('election', undefined, undefined) },
			queries: {
				look: async ({ tenant, token }) => {
					const here = (place: string) => expect(place, `/${tenant}`, tenant);
					await read(() => here('read'));
					await read(
						async (t) => {
							await t.all(z.object({}))`select id from ${written.tables.events} limit 1`;
							here('read after a projection');
						},
						{ after: token },
					);
					await resilient('outside').run(() => here('resilient'));
					await new Promise((resolve) => setTimeout(() => resolve(here('timer')), 1));
					for await (const event of events({ from: 'start', key: tenant })) {
						expect('event stream', `/${tenant}`, event.tenant);
						break;
					}
				},
				async *watch({ tenant }) {
					const here = (place: string) => expect(place, `/${tenant}`, tenant);
					try {
						yield { tenant };
						here('stream');
						for await (const _ of live(tenant, () => here('live'))) yield { tenant };
					} finally {
						here('stream cleanup');
					}
				},
				report: () => ({ reached: [...reached].sort(), wrong: [...wrong].sort() }),
			},
			commands: {
				write: async ({ tenant }) => {
					await using _held = await lock('one at a time');
					expect('lock', `/${tenant}`, tenant);
					return await tx(async (t) => {
						t.emit.written({ tenant });
						t.emit.announced({ tenant });
						t.enqueue.observer.work({ tenant });
						t.enqueue.observer.work({ tenant: `beside ${tenant}` }, { tenant: `beside ${tenant}` });
						const token = await t.token();
						expect('tx', `/${tenant}`, tenant);
						return { token };
					});
				},
				work: ({ tenant }) => {
					expect('job', `/${tenant}`, tenant);
					return tx(() => expect('job tx', `/${tenant}`, tenant));
				},
				travel: ({ tenant }, { errors }) =>
					saga((s) => {
						expect('saga', undefined, tenant);
						const here = (place: string) => () => expect(place, '/saga', tenant);
						return inScope('saga', async () => {
							await s.step('book', here('saga step'), { compensate: here('saga compensation') });
							await s.tx('note', here('saga tx'), { compensate: here('saga compensation') });
							await s.sleep('pause', 1);
							await s.step('pay', here('saga step after a sleep'));
							throw errors.cancelled({ tenant });
						});
					}),
			},
			on: {
				observer: {
					written: ({ tenant }) => expect('subscriber', undefined, tenant),
					announced: ({ tenant }) => expect('broadcast subscriber', undefined, tenant),
				},
			},
		};
	});
}

const tenantScopes = feature({
	name: 'tenantScopes',
	create: () => ({
		middleware: ({ principal }, next) => inScope(principal?.tenant ?? 'nobody', next),
	}),
});

/** Makes clients of the app: `fleet` or `world`. */
interface Clients {
	client<C extends Contract>(contract: C, options: { readonly principal: Principal }): Client<C>;
}

function clientFor(clients: Clients, tenant: string): Client<typeof Observer> {
	const principal = { issuer: 'test', subject: 'ada', tenant, scopes: [] };
	return clients.client(Observer, { principal });
}

/** Asks one instance which places have run in it, and which of them saw something wrong. */
export function report(clients: Clients): Promise<Record<'reached' | 'wrong', string[]>> {
	return clientFor(clients, 'inspector').report();
}

/** Makes one tenant reach every place. Run it for several tenants at once. */
export async function visit(clients: Clients, tenant: string): Promise<void> {
	const client = clientFor(clients, tenant);
	const { token } = await client.write({ tenant }, { idempotencyKey: 'the same for all' });
	await client.look({ tenant, token });
	await client.try.travel({ tenant });
	const values = client.watch({ tenant })[Symbol.asyncIterator]();
	await values.next();
	await inScope('another reader', () => values.next());
	await inScope('another reader', () => values.return?.());
}

export function contextApp(): App {
	return app('contexts', [observer()], { features: [tenantScopes] });
}
