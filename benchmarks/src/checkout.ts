import { buildShop } from './checkout/built-shop.ts';
import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPostgres, serverVersions } from './load/missing.ts';
import { compileNestjs } from './peers/compile-nestjs.ts';

type Kinds = typeof import('./checkout/shop-kinds.ts');

type Listed = Omit<BenchSubject, 'start'> & { readonly id: keyof Kinds };

const listed: readonly Listed[] = [
	{ id: 'plainOneProcess', subject: 'Flotilla', variant: 'plain shop, one process, SQLite' },
	{ id: 'plainProcesses', subject: 'Flotilla', variant: 'plain shop, a process each, SQLite' },
	{ id: 'plainPostgres', subject: 'Flotilla', variant: 'plain shop, a process each, PostgreSQL' },
	{ id: 'flotillaOneProcess', subject: 'Flotilla', variant: 'full shop, one process, SQLite' },
	{ id: 'flotillaBuilt', subject: 'Flotilla', variant: 'full shop, built, one process, SQLite' },
	{ id: 'flotillaSaga', subject: 'Flotilla', variant: 'full shop by a saga, one process, SQLite' },
	{ id: 'flotillaPostgres', subject: 'Flotilla', variant: 'full shop, a process each, PostgreSQL' },
	{ id: 'nestjsOneProcess', subject: 'NestJS', variant: 'one process, TCP, SQLite' },
	{ id: 'nestjsProcesses', subject: 'NestJS', variant: 'a process each, TCP, SQLite' },
	{ id: 'nestjsPostgres', subject: 'NestJS', variant: 'a process each, TCP, PostgreSQL' },
	{ id: 'moleculerOneNode', subject: 'Moleculer', variant: 'one node, SQLite' },
	{ id: 'moleculerNodes', subject: 'Moleculer', variant: 'a node each, TCP, SQLite' },
	{ id: 'moleculerPostgres', subject: 'Moleculer', variant: 'a node each, TCP, PostgreSQL' },
];

function subjectOf(listed: Listed): BenchSubject {
	const needsPostgres = listed.variant.endsWith('PostgreSQL');
	return {
		...listed,
		group: needsPostgres ? 'PostgreSQL' : 'SQLite',
		start: async (plan) => {
			const { checkoutSubject } = await import('./checkout/checkout-subject.ts');
			const kinds = await import('./checkout/shop-kinds.ts');
			return checkoutSubject(kinds[listed.id], plan);
		},
		...(needsPostgres && { missing: noPostgres }),
	};
}

const concurrencies = [1, 16];

type Peers = Readonly<Record<'NestJS' | 'Moleculer', keyof Kinds>>;

const inOneProcess: Peers = { NestJS: 'nestjsOneProcess', Moleculer: 'moleculerOneNode' };
const inProcesses: Peers = { NestJS: 'nestjsProcesses', Moleculer: 'moleculerNodes' };
const onPostgres: Peers = { NestJS: 'nestjsPostgres', Moleculer: 'moleculerPostgres' };

/** @param atLeast The budget with 16 customers. It applies to each peer, and so to the better one. */
function against(words: string, of: keyof Kinds, peers: Peers, atLeast?: number): Ratio[] {
	return concurrencies.toReversed().flatMap((concurrency) =>
		Object.entries(peers).map(([peer, id]) => ({
			name: `${words}, ${concurrency === 1 ? '1 customer' : `${concurrency} customers`}: CPU per order of ${peer} over ours`,
			of,
			against: id,
			concurrency,
			metric: 'cpuUsPerOp',
			atLeast: concurrency === 1 ? undefined : atLeast,
		})),
	);
}

/** The checkout of the whole shop, compared with the same shop on other frameworks. */
export const bench: Bench = {
	name: 'checkout',
	url: import.meta.url,
	// The table on top of the page is made from these rows.
	about: [
		"The shop's checkout as a whole, from outside: a customer with a token orders two goods under a unique idempotency key and waits for the response, which must be the confirmed order. On the way: the gateway checks the token, orders asks products for prices and records the order, products reserves the stock, payments books twice, orders confirms. That makes four services, four databases, four business transactions and three events between services. The same shop, with the same routes and rules, is written on Flotilla (`examples/plain-shop`), NestJS and Moleculer (`benchmarks/src/peers`). All three are model-written.",
		'After each round the cash of the ledger must be that of exactly the orders that were acknowledged. In the end the reserved pieces must be those of these orders; a repeated key must give the same order and charge nothing; another order under a used key, an order without a token and an empty order must fail; one that is too expensive must be declined and one that is out of stock rejected; and a cancelled one must be paid back and released.',
		[
			'- **All** databases are synced to disk before any response: SQLite with WAL and `synchronous=FULL`, PostgreSQL with `fsync`. The PostgreSQL rows share one server, each with its own database. Its processes, their processor time and their memory count, without those that serve the other rows; shared buffers count in each process. Customers have signed in before; there are 16. The goods are 50, in turn.',
			'- **The plain shop** has the tables of the peers, and also the guarantees of Flotilla: state, event, idempotency key and result are one commit, and an event takes effect once in each subscriber, in order for each order, whichever process is killed. Concurrent transactions of a service share their commits, and are serializable. Tracing and metrics are on. A verified token is trusted for a minute.',
			'- **The full shop** is `examples/shop` without its mailer and its gift cards, which the peers lack. It does more than they do: it keeps each order as a stream of events with a hash chain, and updates three read models. Its checkout is a choreography like theirs; the row "by a saga" has the default of the shop, which also commits a job and a journal.',
			"- **NestJS** uses its TCP transport, between the services also where all are in one process: it has no other way within one. It validates inputs in the gateway and in each service, and responses in the gateway, with its pipe and serializer for standard schemas. It leaves Nagle's algorithm on, so that messages wait 40 ms for each other; its shop here turns it off.",
			'- **Moleculer** validates parameters, of events too, but not responses. In one node nothing leaves the process. Nodes find each other by its gossip, once a second at best, which is most of their start; its discovery by UDP leaves the loopback device and is off. Its tracing and metrics are off.',
			'- **The peers on PostgreSQL** use the driver postgres.js, ten connections for each service, prepared statements, and read committed: updates name their conditions, unique keys recognise what comes again, and rows are locked in one order.',
			"- **What the peers' shops do not promise.** They send an event once, after the commit and without an acknowledgement. If a process ends between the two, or while the receiver is unavailable, the event is lost: the order stays pending forever, or pieces stay reserved, and nobody notices; [After crashes](#after-crashes) counts that. Their events are handled as they come: on PostgreSQL, an order that is cancelled while its stock is being reserved may stay reserved. Neither of them has an outbox; a team would have to add one, a relay, and deduplication, and would then pay for them too. Keys and orders do share a transaction; a repeated request returns the current order. They verify the token on every request. They have no OpenAPI document, no metrics, no health checks, no limits beyond their validation, and no configuration but the environment.",
			'- **Lines of code** are neither blank nor comment, of the shop without tests, simulations and the goods of the catalogue; the same rule and the same formatter for all. The peers share their business code (`peers/peer-shop`), which counts in both, with the access to the database of the row (`peers/peer-databases`). The plain shop counts with its configuration file, and needs no code to run as several processes: `flotilla up` does that.',
			'- **Cold start** is the time from the start of the processes, on an empty directory, until users, products and payments have responded through the gateway; the median of five, or with `--brief` a single start of a shop with several processes. Flotilla and Moleculer strip the types of their sources during that time; NestJS is compiled beforehand, but not bundled. The row "built" starts from the bundle and the compile cache of `flotilla build`.',
		].join('\n'),
		'**The numbers are those of shops that have been under load for a while.** After a warm-up of 5,000 orders, the better peer took 0.94x the CPU of the plain shop on PostgreSQL, and 0.74x that of the full shop. Each shop waits while the others have their rounds, so all run with `--no-memory-reducer`. Without it V8 discards the optimized code of an idle process, which also costs Flotilla more than its peers. Runs and machines differ by a quarter: against the better peer, a run on an Intel Xeon gave 1.31x and 0.88x, and 0.86x on SQLite; one on a faster EPYC 1.59x, 1.1x and 1.07x.',
		'With one customer nothing comes together that could share a commit, so every step waits for its own; with 16 some do. The customers share the two cores with the shop.',
	],
	unit: 'orders/s',
	concurrencies,
	plan: { rounds: 9, roundMs: 1_000, warmUpOperations: 30_000, warmUpMs: 500 },
	latencyUnit: 'ms',
	subjects: listed.map(subjectOf),
	own: ['plainOneProcess', 'plainPostgres'],
	ratios: [
		...against('plain shop, PostgreSQL', 'plainPostgres', onPostgres, 1.3),
		...against('full shop, PostgreSQL', 'flotillaPostgres', onPostgres, 0.9),
		...against('plain shop, SQLite, one process', 'plainOneProcess', inOneProcess, 0.8),
		...against('plain shop, SQLite, a process each', 'plainProcesses', inProcesses),
		...against('full shop, SQLite, one process', 'flotillaOneProcess', inOneProcess),
		{
			name: 'full shop, built, one process: cold start of NestJS over ours',
			of: 'flotillaBuilt',
			against: 'nestjsOneProcess',
			concurrency: 1,
			metric: 'coldStartMs',
			atLeast: 1.5,
		},
	],
	counted: {
		title: 'Database work for each order',
		about: [
			'Each shop on PostgreSQL runs once more, on a separate server and behind a proxy that counts. Background work is included. A **writing transaction** is a commit or abort record in the write-ahead log. **Statements** leave out `BEGIN`, `COMMIT` and savepoints. A **round trip** begins when a client sends something after it has received something.',
		],
	},
	observed: {
		title: 'After crashes',
		about: [
			'After the rounds, 16 customers order from each shop that has a process for each service. At the same time, the bench kills orders, products and payments in turn with SIGKILL, five times each, and starts them again. Between two kills the shop confirms a random number of new orders. A customer who gets an error instead of an order asks again under the same idempotency key. When the shop works again after the last kill, the customers stop, and the bench waits until the databases agree or have not changed for 5 s; 35 s for Flotilla, which backs off for up to 30 s between attempts. Then it counts in the databases:',
			[
				'- **pending forever**: accepted orders that are neither confirmed nor rejected.',
				'- **pieces reserved for nothing**: pieces held by orders that are not confirmed.',
				'- **charged, not confirmed**: orders that a customer paid for and does not get.',
				'- **confirmed, not charged**: orders that a customer gets and did not pay for.',
				'- **responses lost**: orders that were placed although their customer got an error. Asking again under the same key finds each of them.',
			].join('\n'),
		],
	},
	engines: ['postgres'],
	prepare: () => {
		compileNestjs();
		buildShop();
	},
	packages: [
		'flotilla',
		'@flotilla/gateway',
		'@nestjs/core',
		'@nestjs/microservices',
		'@nestjs/platform-fastify',
		'moleculer',
		'moleculer-web',
		'postgres',
		'jose',
		'zod',
	],
	otherVersions: serverVersions,
};
