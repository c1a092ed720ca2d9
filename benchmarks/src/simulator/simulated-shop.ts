import { type Report, type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { adminClient, WorkAdmin } from 'flotilla/admin';
import type { Subject } from '../harness/subject.ts';

/** After the last long outage, the fleet may have much work to catch up with. */
const SETTLE_MS = 1_200_000;
const ORDERS_A_SECOND = 2;
const CUSTOMERS = 4;
const SKUS = ['COF-001', 'COF-004', 'TEA-011', 'GAM-011', 'AUD-011'];

const appUrl = import.meta.resolve('./shop-app.ts');

/** The result of a run, and the number of acknowledged orders in it. */
export interface Ran {
	readonly report: Report;
	readonly placed: number;
}

/** Makes a subject whose operations are virtual seconds of the whole shop, with two orders each. */
export function simulatedShop(
	seconds: number,
	options: Pick<SimulateOptions, 'faults' | 'instances' | 'entries'>,
): Subject<Ran> {
	let virtualSeconds = 0;
	const run = async (seed: number): Promise<Ran> => {
		let placed = 0;
		const report = await simulate(
			appUrl,
			{ seed, instances: 3, forMs: seconds * 1_000, settleMs: SETTLE_MS, ...options },
			(world) => orderAllTheTime(world, seconds, () => placed++),
		);
		return { report, placed };
	};
	return {
		operationsAtOnce: seconds,
		operate: async (n) => {
			const ran = await run(n + 1);
			virtualSeconds += ran.placed / ORDERS_A_SECOND;
			return ran;
		},
		isRight: (n, { report, placed }) =>
			report.seed === n + 1 &&
			report.failures.length === 0 &&
			report.virtualMs >= seconds * 1_000 &&
			placed === seconds * ORDERS_A_SECOND,
		handlerRuns: () => virtualSeconds,
		prove: async () => {
			const [one, again, other] = [await run(7), await run(7), await run(8)];
			if (one.report.traceHash !== again.report.traceHash) throw new Error('a seed had two traces');
			if (one.report.traceHash === other.report.traceHash)
				throw new Error('two seeds had one trace');
			const isQuiet = one.report.faults.length + other.report.faults.length === 0;
			if (isQuiet !== (options.faults === 'none'))
				throw new Error('the faults were not those asked for');
		},
	};
}

/** Places orders at a constant rate, and waits until all orders and events are processed. */
async function orderAllTheTime(world: World, seconds: number, placed: () => void): Promise<void> {
	for (const service of ['orders', 'products', 'payments']) {
		world.eventually(`every event of ${service} has arrived`, async () => {
			await retryCrashedEvents(world, service);
			return (
				world.rows(service)`
					select id from flotilla_log where position is null
					union all select ordering_key from flotilla_parked
					union all select reader from flotilla_readers
					where events is not '{}' and reader not like '%/%'
					and position < (select coalesce(max(position), 0) from flotilla_log)`.length === 0
			);
		});
	}
	await world.times(CUSTOMERS, async (customer) => {
		const principal = { subject: `customer-${customer}`, issuer: 'bench', scopes: ['user'] };
		const orders = world.client(Orders, { principal });
		const inFlight: Promise<void>[] = [];
		const count = (seconds * ORDERS_A_SECOND) / CUSTOMERS;
		for (let index = 0; index < count; index++) {
			await world.sleep((CUSTOMERS / ORDERS_A_SECOND) * 1_000);
			const lines = [{ sku: SKUS[(customer + index) % SKUS.length] ?? '', quantity: 1 }];
			const idempotencyKey = `${customer}-${index}`;
			inFlight.push(world.retry(() => orders.place({ lines }, { idempotencyKey })).then(placed));
		}
		await Promise.all(inFlight);
	});
}

/** An event whose subscriber loses its connection four times in a row waits for an operator. No other failed work is retried. */
async function retryCrashedEvents(world: World, service: string): Promise<void> {
	if (world.rows(service)`select ordering_key from flotilla_parked`.length === 0) return;
	const work = adminClient(WorkAdmin, world);
	const { items } = await work.list({ kind: 'event', state: 'failed' }, { service });
	for (const { kind, id, error } of items) {
		if (error.includes('FLOTILLA_WORK_CRASHED')) await work.retry({ kind, id }, { service });
	}
}
