// The parts that the chapters `checkout` and `checkout-sqlite` share.
import type { Ratio, Section } from '../harness/bench.ts';
import type { BenchSubject } from '../harness/subject.ts';

export type ShopId = keyof typeof import('./shop-kinds.ts');

export function shopSubject(
	listed: Omit<BenchSubject, 'start'> & { readonly id: ShopId },
): BenchSubject {
	return {
		...listed,
		start: async (plan) => {
			const { checkoutSubject } = await import('./checkout-subject.ts');
			const kinds = await import('./shop-kinds.ts');
			return checkoutSubject(kinds[listed.id], plan);
		},
	};
}

export const concurrencies: readonly number[] = [1, 16];

/** Shops by the name of their framework. */
export type Peers = Readonly<Record<string, ShopId>>;

export interface Compared {
	readonly of: ShopId;
	readonly peers: Peers;
	/** Default: the CPU time. */
	readonly metric?: 'p50Ms';
	/** The goals by the number of customers. They apply to each peer, and so to the best one. */
	readonly goals?: Readonly<Record<number, Pick<Ratio, 'atLeast' | 'aim'>>>;
}

export function ratiosOf(words: string, { of, peers, metric, goals }: Compared): Ratio[] {
	const figure = metric === undefined ? 'CPU per order' : 'median latency';
	return concurrencies.toReversed().flatMap((concurrency) =>
		Object.entries(peers).map(([peer, id]) => ({
			name: `${words}, ${concurrency === 1 ? '1 customer' : `${concurrency} customers`}: ${figure} of ${peer} over ours`,
			of,
			against: id,
			concurrency,
			metric: metric ?? 'cpuUsPerOp',
			...goals?.[concurrency],
		})),
	);
}

export const packages: readonly string[] = [
	'flotilla',
	'@flotilla/gateway',
	'@nestjs/core',
	'@nestjs/microservices',
	'@nestjs/platform-fastify',
	'moleculer',
	'moleculer-web',
	'jose',
	'zod',
];

export const crashes: Section = {
	title: 'After crashes',
	about: [
		'After the rounds, 16 customers order from each shop that has a process for each service. At the same time, the bench kills orders, products and payments in turn with SIGKILL, five times each, and starts them again. Between two kills the shop confirms a random number of new orders. A customer who gets an error instead of an order asks again under the same idempotency key. When the shop works again after the last kill, the customers stop, and the bench waits until the databases agree or have not changed for 5 s; 35 s for a shop that resumes its work, since Flotilla backs off for up to 30 s between attempts. Then it counts in the databases:',
		[
			'- **pending forever**: accepted orders that are neither confirmed nor rejected.',
			'- **pieces reserved for nothing**: pieces held by orders that are not confirmed.',
			'- **charged, not confirmed**: orders that a customer paid for and does not get.',
			'- **confirmed, not charged**: orders that a customer gets and did not pay for.',
			'- **responses lost**: orders that were placed although their customer got an error. Asking again under the same key finds each of them.',
		].join('\n'),
	],
};
