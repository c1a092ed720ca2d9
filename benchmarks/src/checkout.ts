import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPostgres, serverVersions } from './load/missing.ts';
import { compileNestjs } from './peers/compile-nestjs.ts';

type Kinds = typeof import('./checkout/shop-kinds.ts');

type Listed = Omit<BenchSubject, 'start'> & { readonly id: keyof Kinds };

const listed: readonly Listed[] = [
	{ id: 'flotillaOneProcess', subject: 'Flotilla', variant: 'one process, SQLite' },
	{ id: 'flotillaSaga', subject: 'Flotilla', variant: 'one process, by a saga, SQLite' },
	{ id: 'flotillaProcesses', subject: 'Flotilla', variant: 'a process each, SQLite' },
	{ id: 'flotillaPostgres', subject: 'Flotilla', variant: 'a process each, PostgreSQL' },
	{ id: 'nestjsOneProcess', subject: 'NestJS', variant: 'one process, TCP, SQLite' },
	{ id: 'nestjsProcesses', subject: 'NestJS', variant: 'a process each, TCP, SQLite' },
	{ id: 'nestjsPostgres', subject: 'NestJS', variant: 'a process each, TCP, PostgreSQL' },
	{ id: 'moleculerOneNode', subject: 'Moleculer', variant: 'one node, SQLite' },
	{ id: 'moleculerNodes', subject: 'Moleculer', variant: 'a node each, TCP, SQLite' },
	{ id: 'moleculerPostgres', subject: 'Moleculer', variant: 'a node each, TCP, PostgreSQL' },
];

function subjectOf(listed: Listed): BenchSubject {
	const onPostgres = listed.variant.endsWith('PostgreSQL');
	return {
		...listed,
		group: onPostgres ? 'PostgreSQL' : 'SQLite',
		start: async (plan) => {
			const { checkoutSubject } = await import('./checkout/checkout-subject.ts');
			const kinds = await import('./checkout/shop-kinds.ts');
			return checkoutSubject(kinds[listed.id], plan);
		},
		...(onPostgres && { missing: noPostgres }),
	};
}

const concurrencies = [1, 16];

const against = (words: string, of: keyof Kinds, id: keyof Kinds): Ratio[] =>
	concurrencies.map((concurrency) => ({
		name: `orders a second, ${words}, ${concurrency === 1 ? '1 customer' : `${concurrency} customers`}`,
		of,
		against: id,
		concurrency,
	}));

/** The checkout of the whole shop, compared with the same shop on other frameworks. */
export const bench: Bench = {
	name: 'checkout',
	url: import.meta.url,
	about: [
		"The shop's checkout as a whole, from outside: a customer with a token orders two goods under a unique idempotency key and waits for the response, which must be the confirmed order. On the way: the gateway checks the token, orders asks products for prices and records the order, products reserves the stock, payments books twice, orders confirms. Four services, four databases, four commits, three events. Beside `examples/shop` stand the same shop in NestJS and in Moleculer (`benchmarks/src/peers`), with the same routes and rules, built as a team that knows them would.",
		'After each round the cash of the ledger must be that of exactly the orders that were acknowledged. In the end the reserved pieces must be those of these orders; a repeated key must give the same order and charge nothing; another order under a used key, an order without a token and an empty order must fail; one that is too expensive must be declined and one that is out of stock rejected; and a cancelled one must be paid back and released.',
		[
			'- **All** databases are synced to disk before any response: SQLite with WAL and `synchronous=FULL`, PostgreSQL with `fsync`. The PostgreSQL rows share one server, each with its own database. Its processes, their processor time and their memory count, without those that serve the other rows; shared buffers count in each process. Customers have signed in before; there are 16. The goods are 50, in turn.',
			'- **Flotilla** is `examples/shop` without its mailer and its gift cards, which the peers lack. Its checkout is the choreography, as theirs is; the row "by a saga" has the default of the shop, which commits a job and a journal too. It runs once in one process, and once with a process for each service and one for the gateway. State, event, idempotency key and result are one commit; an event takes effect once in each subscriber, in order for each order, whenever which process is killed. Transactions of one service share their commits when they come together. Unlike the peers it keeps each order as a stream of events with a hash chain, and updates three read models. Tracing and metrics are on. A token that was verified is trusted for a minute. On PostgreSQL its transactions are serializable.',
			"- **NestJS** uses its TCP transport, between the services also where all are in one process: it has no other way within one. It validates inputs in the gateway and in each service, and responses in the gateway, with its pipe and serializer for standard schemas. It leaves Nagle's algorithm on, so that messages wait 40 ms for each other; its shop here turns it off.",
			'- **Moleculer** validates parameters, of events too, but not responses. In one node nothing leaves the process. Nodes find each other by its gossip, once a second at best, which is most of their start; its discovery by UDP leaves the loopback device and is off. Its tracing and metrics are off.',
			'- **The peers on PostgreSQL** use the driver that Flotilla uses, ten connections for each service as Flotilla does, prepared statements, and read committed: updates name their conditions, unique keys recognise what comes again, and rows are locked in one order.',
			"- **What the peers' shops do not promise.** They send an event once, after the commit and without an acknowledgement. If a process ends between the two, or while the receiver is unavailable, the event is lost: the order stays pending forever, or pieces stay reserved, and nobody notices; [After crashes](#after-crashes) counts that. Their events are handled as they come: on PostgreSQL, an order that is cancelled while its stock is being reserved may stay reserved. Neither of them has an outbox; a team would have to add one, a relay, and deduplication, and would then pay for them too. Keys and orders do share a transaction; a repeated request returns the current order. They verify the token on every request. They have no OpenAPI document, no metrics, no health checks, no event stream of an order (`GET /v1/orders/{id}/events`), no limits beyond their validation, and no configuration but the environment: Flotilla's lines of code include what it has of these.",
			'- **Lines of code** are neither blank nor comment, of the shop without tests, simulations and the goods of the catalogue; the same rule and the same formatter for all. The peers share their business code (`peers/peer-shop`), which counts in both, with the access to the database of the row (`peers/peer-databases`).',
			'- **Cold start** is the time from the start of the processes, on an empty directory, until users, products and payments have responded through the gateway; the median of five. Flotilla and Moleculer strip the types of their sources during that time; NestJS is compiled beforehand.',
		].join('\n'),
		'With one customer nothing comes together that could share a commit, so every step waits for its own; with 16 some do. The customers share the two cores with the shop.',
	],
	unit: 'orders/s',
	concurrencies,
	plan: { rounds: 5, roundMs: 1_000 },
	latencyUnit: 'ms',
	subjects: listed.map(subjectOf),
	own: ['flotillaOneProcess', 'flotillaPostgres'],
	ratios: [
		...against(
			'one process, against NestJS in one process',
			'flotillaOneProcess',
			'nestjsOneProcess',
		),
		...against(
			'one process, against Moleculer in one node',
			'flotillaOneProcess',
			'moleculerOneNode',
		),
		...against(
			'a process each, against NestJS in a process each',
			'flotillaProcesses',
			'nestjsProcesses',
		),
		...against(
			'a process each, against Moleculer in a node each',
			'flotillaProcesses',
			'moleculerNodes',
		),
		...against(
			'a process each on PostgreSQL, against NestJS on the same server',
			'flotillaPostgres',
			'nestjsPostgres',
		),
		...against(
			'a process each on PostgreSQL, against Moleculer on the same server',
			'flotillaPostgres',
			'moleculerPostgres',
		),
	],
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
	prepare: compileNestjs,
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
