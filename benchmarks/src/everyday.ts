import {
	callsRow,
	commandRows,
	distantRows,
	pooledRows,
	pooledShopRow,
	shopRows,
	storeRows,
} from './everyday/rows.ts';
import type { Survey } from './harness/survey.ts';
import { noPooler, noPostgres, serverVersions, versionOf } from './load/missing.ts';
import { compileNestjs } from './peers/compile-nestjs.ts';

const stores = () => import('./everyday/stores.ts');
const shops = () => import('./everyday/shops.ts');

/** Ordinary work: few callers, large payloads, open streams, idle processes and the commands of a developer. */
export const survey: Survey = {
	name: 'everyday',
	about: [
		'The ordinary work of a service, one row for each kind: few callers, large lists and bodies, open streams, idle time, and the commands of a developer. The same service is written on Flotilla, Fastify and NestJS (`benchmarks/src/everyday/store`, `benchmarks/src/peers`). All three are model-written. Each response is compared with the expected value, and the tables must have the rows of exactly the acknowledged commands.',
		[
			'- **Flotilla** has its default settings, except for higher limits on streams, connections and the entries of a body. It validates inputs, rows and outputs. Tracing and metrics are on, and transactions are serializable.',
			'- **The peers** use `pg` with ten connections, prepared statements and read committed. They have no telemetry, and ignore an idempotency key. Fastify validates inputs with Ajv and compiles its serializers. NestJS runs on Fastify, and validates inputs and outputs with Zod, except those of streams. Their live streams hear only of changes in their own process.',
			'- **Figures are for one operation**, or for one second where the row says so. They are means of ten rounds in which the subjects take turns. Rows with a fixed rate, and idle ones, measure all subjects at once.',
			'- **CPU time** includes the PostgreSQL server, of which each subject has its own, with `fsync` and without autovacuum. It leaves out the load generator, PgBouncer and the proxy that counts. Elapsed time includes all three, and the check of the response.',
			'- **Statements** include `BEGIN`, `COMMIT` and savepoints, unlike those of the checkout. A **round trip** begins when a client sends something after it has received something. **Wake-ups** are the voluntary context switches of the main threads. Background work counts in all of them.',
			'- **PgBouncer** runs in transaction mode. The peers do not prepare their statements there.',
			'- **The typed client** calls the service on Flotilla, beside `fetch` with the same Zod schema. Only the process of the client counts.',
			'- **The checkout** is that of the plain shop and of Moleculer in [checkout](checkout.md), with one customer and five processes. **Function calls** are those of JavaScript, from the precise coverage of V8, in a separate run.',
			'- **The commands** run from their sources, after a first run that fills the caches. Their peers are `node --watch` with Fastify, one `fetch` in Node, and an empty Node. A start or a restart ends with the first response of the new code. The CPU time of a process that has ended has a resolution of 10 ms.',
		].join('\n'),
		'A ratio above 1x favours Flotilla. The project holds a budget, and only strives for an aim. Counts repeat from run to run, but a ratio of times moves by about 0.2.',
	],
	parts: [
		{
			name: 'the service',
			rows: Object.values(storeRows),
			missing: noPostgres,
			measure: async (session) => (await stores()).measureStores(session),
		},
		{
			name: 'the service behind PgBouncer',
			rows: Object.values(pooledRows),
			missing: noPooler,
			measure: async (session) => (await stores()).measurePooledStores(session),
		},
		{
			name: 'the service with a distant server',
			rows: Object.values(distantRows),
			missing: noPostgres,
			measure: async (session) => (await stores()).measureDistantStores(session),
		},
		{
			name: 'the shop',
			rows: Object.values(shopRows),
			missing: noPostgres,
			measure: async (session) => (await shops()).measureShops(session),
		},
		{
			name: 'the shop behind PgBouncer',
			rows: [pooledShopRow],
			missing: noPooler,
			measure: async (session) => (await shops()).measurePooledShop(session),
		},
		{
			name: 'the function calls of the shop',
			rows: [callsRow],
			missing: noPostgres,
			measure: async (session) => (await shops()).countCalls(session),
		},
		{
			name: 'the commands',
			rows: Object.values(commandRows),
			measure: async (session) => (await import('./everyday/commands.ts')).measureCommands(session),
		},
	],
	engines: ['postgres', 'pgbouncer'],
	prepare: compileNestjs,
	packages: ['flotilla', 'fastify', '@nestjs/core', 'moleculer', 'drizzle-orm', 'pg', 'zod'],
	otherVersions: async () => ({
		...(await serverVersions()),
		pgbouncer: versionOf('pgbouncer', '--version'),
	}),
};
