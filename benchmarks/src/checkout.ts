import {
	concurrencies,
	crashes,
	type Peers,
	packages,
	ratiosOf,
	type ShopId,
	shopSubject,
} from './checkout/chapter.ts';
import type { Bench } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPeers, noPostgres, peerVersions, serverVersions } from './load/missing.ts';
import { compileNestjs } from './peers/compile-nestjs.ts';

function shop(id: ShopId, subject: string, variant: string): BenchSubject {
	const missing = () => noPostgres() ?? (subject === 'DBOS' ? noPeers('durable') : undefined);
	return shopSubject({ id, subject, variant, group: 'PostgreSQL', missing });
}

function distant(id: ShopId, subject: string, variant: string): BenchSubject {
	const near = shop(id, subject, `${variant} 2 ms away`);
	return { ...near, group: '2 ms away', warmUpOperations: 2_000 };
}

const peers: Peers = { NestJS: 'nestjsPostgres', Moleculer: 'moleculerPostgres' };
const durable = {
	peers: { DBOS: 'dbosPostgres' },
	goals: { 1: { aim: 2 }, 16: { aim: 2 } },
} as const;
const afar = {
	of: 'drizzleDistant',
	peers: { Moleculer: 'moleculerDistant', DBOS: 'dbosDistant' },
} as const;

/** The checkout of the whole shop on PostgreSQL, compared with the same shop on other frameworks. */
export const bench: Bench = {
	name: 'checkout',
	url: import.meta.url,
	about: [
		"The shop's checkout as a whole, from outside: a customer with a token orders two goods under a unique idempotency key and waits for the response, which must be the confirmed order. On the way: the gateway checks the token, orders asks products for prices and records the order, products reserves the stock, payments books twice, orders confirms. That makes four services, four databases, four business transactions and three events between services. The same shop, with the same routes and rules, is written on Flotilla (`examples/plain-shop`) and on its peers (`benchmarks/src/peers`). All shops are model-written.",
		'After each round the cash of the ledger must be that of exactly the orders that were acknowledged. In the end the reserved pieces must be those of these orders; a repeated key must give the same order and charge nothing; another order under a used key, an order without a token and an empty order must fail; one that is too expensive must be declined and one that is out of stock rejected; and a cancelled one must be paid back and released.',
		[
			'- **All** databases are synced to disk before any response. Each shop has a process for each service and its own PostgreSQL server, whose processes, processor time and memory count; shared buffers count in each process. Customers have signed in before; there are 16. The goods are 50, in turn. [checkout-sqlite](checkout-sqlite.md) has the shops on SQLite, and their cold start.',
			'- **The plain shop** has the tables of the peers, and also the guarantees of Flotilla: state, event, idempotency key and result are one commit, and an event takes effect once in each subscriber, in order for each order, whichever process is killed. Concurrent transactions of a service share their commits, and are serializable. Tracing and metrics are on. A verified token is trusted for a minute.',
			'- **The Drizzle shop** is the plain shop as many teams would write it (`benchmarks/src/checkout/drizzle-shop`). Its queries go through Drizzle. Its tables have foreign keys, `defaultNow()`, and a trigger that sets `updated_at = now()`. It does not declare `sharedNow`, so its transactions cannot share a commit. The peers keep their plain SQL, and have no such columns or triggers.',
			'- **The full shop** is `examples/shop` without its mailer and its gift cards, which the peers lack. It does more than they do: it keeps each order as a stream of events with a hash chain, and updates three read models. Its checkout is a choreography like theirs.',
			'- **DBOS** is the peer that also keeps its orders through crashes. The service orders runs a workflow for each checkout, whose id comes from the idempotency key. Its four steps record the order, reserve, charge and confirm. They are idempotent and are retried, and they reach products and payments over HTTP, without a queue. The gateway and the services run on Fastify, and validate inputs with Zod. Its tracing is off.',
			"- **NestJS** uses its TCP transport, between the services also where all are in one process: it has no other way within one. It validates inputs in the gateway and in each service, and responses in the gateway, with its pipe and serializer for standard schemas. It leaves Nagle's algorithm on, so that messages wait 40 ms for each other; its shop here turns it off.",
			'- **Moleculer** validates parameters, of events too, but not responses. In one node nothing leaves the process. Nodes find each other by its gossip, once a second at best, which is most of their start; its discovery by UDP leaves the loopback device and is off. Its tracing and metrics are off.',
			'- **The peers** use the driver postgres.js, ten connections for each service, prepared statements, and read committed: updates name their conditions, unique keys recognise what comes again, and rows are locked in one order. DBOS has ten more connections for its own tables.',
			'- **The shops on NestJS and Moleculer promise less.** They send an event once, after the commit and without an acknowledgement. If a process ends between the two, or while the receiver is unavailable, the event is lost: the order stays pending forever, or pieces stay reserved, and nobody notices; [After crashes](#after-crashes) counts that. Their events are handled as they come: an order that is cancelled while its stock is being reserved may stay reserved. Neither of them has an outbox; a team would have to add one, a relay, and deduplication, and would then pay for them too. Keys and orders do share a transaction; a repeated request returns the current order. They verify the token on every request. They have no OpenAPI document, no metrics, no health checks, no limits beyond their validation, and no configuration but the environment.',
			'- **Lines of code** are neither blank nor comment, of the shop without tests, simulations and the goods of the catalogue; the same rule and the same formatter for all. The peers share their business code (`peers/peer-shop`), which counts in each, with the access to the database of the row (`peers/peer-databases`). The plain shop counts with its configuration file, and needs no code to run as several processes: `flotilla up` does that.',
			'- **2 ms away** means that a proxy holds each response of PostgreSQL for 2 ms, as between two zones. Its processor time does not count, but it shares the cores. These rows are about latency, and warm up for only 2,000 orders, so compare them only with each other.',
		].join('\n'),
		'**The numbers are those of shops that have been under load for a while.** The warm-up ends after 30,000 orders or at a time limit, so a slow shop gets fewer; the last column has the number. A short warm-up costs Flotilla more than its peers, and [everyday](everyday.md) measures the first orders. Each shop waits while the others have their rounds, so all run with `--no-memory-reducer`. Without it V8 discards the optimized code of an idle process. Runs and machines differ by a quarter.',
		'With one customer nothing comes together that could share a commit, so every step waits for its own; with 16 some do. The customers share the two cores with the shop.',
	],
	unit: 'orders/s',
	concurrencies,
	plan: {
		rounds: 7,
		roundMs: 1_000,
		warmUpOperations: 30_000,
		warmUpLimitMs: 110_000,
		warmUpMs: 500,
	},
	latencyUnit: 'ms',
	subjects: [
		shop('drizzlePostgres', 'Flotilla', 'Drizzle shop, a process each, PostgreSQL'),
		shop('plainPostgres', 'Flotilla', 'plain shop, a process each, PostgreSQL'),
		shop('flotillaPostgres', 'Flotilla', 'full shop, a process each, PostgreSQL'),
		shop('dbosPostgres', 'DBOS', 'a process each, HTTP, PostgreSQL'),
		shop('nestjsPostgres', 'NestJS', 'a process each, TCP, PostgreSQL'),
		shop('moleculerPostgres', 'Moleculer', 'a node each, TCP, PostgreSQL'),
		distant('drizzleDistant', 'Flotilla', 'Drizzle shop, PostgreSQL'),
		distant('dbosDistant', 'DBOS', 'PostgreSQL'),
		distant('moleculerDistant', 'Moleculer', 'PostgreSQL'),
	],
	own: ['drizzlePostgres', 'drizzleDistant'],
	ratios: [
		...ratiosOf('Drizzle shop', {
			of: 'drizzlePostgres',
			peers,
			goals: { 1: { aim: 1 }, 16: { aim: 1.2 } },
		}),
		...ratiosOf('Drizzle shop', { of: 'drizzlePostgres', ...durable }),
		...ratiosOf('plain shop', {
			of: 'plainPostgres',
			peers,
			goals: { 1: { aim: 1 }, 16: { atLeast: 1.3, aim: 2 } },
		}),
		...ratiosOf('plain shop', { of: 'plainPostgres', ...durable }),
		...ratiosOf('full shop', { of: 'flotillaPostgres', peers, goals: { 16: { atLeast: 0.9 } } }),
		...ratiosOf('Drizzle shop, 2 ms away', { ...afar, metric: 'p50Ms' }),
		...ratiosOf('Drizzle shop, 2 ms away', afar),
	],
	counted: {
		title: 'Database work for each order',
		about: [
			'Each shop runs once more, behind a proxy that counts. Background work is included. A **writing transaction** is a commit or abort record in the write-ahead log. **Statements** leave out `BEGIN`, `COMMIT` and savepoints. A **round trip** begins when a client sends something after it has received something.',
		],
	},
	observed: crashes,
	engines: ['postgres', 'durable-peers'],
	prepare: compileNestjs,
	packages: [...packages, 'drizzle-orm', 'fastify', 'pg', 'postgres'],
	otherVersions: async () => ({
		...(await serverVersions()),
		...peerVersions('durable', ['@dbos-inc/dbos-sdk']),
	}),
};
