import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Customers, isConfirmed } from '../checkout/customers.ts';
import { startShop } from '../checkout/running-shop.ts';
import type { ShopKind } from '../checkout/shop-kind.ts';
import { moleculerPostgres, plainPostgres } from '../checkout/shop-kinds.ts';
import {
	byCallers,
	type Contender,
	type Cost,
	type Costs,
	inTurns,
	together,
} from '../harness/cost.ts';
import { OURS, type Session } from '../harness/survey.ts';
import { type DatabaseOptions, privateDatabase } from '../load/private-database.ts';
import { openScratch } from '../load/scratch.ts';
import { callsRow, pooledShopRow, shopRows } from './rows.ts';

const REPORT_LIMIT_MS = 60_000;
const GOSSIP_MS = 6_000;

interface Shop extends Contender {
	/** Places the next order, which must be confirmed. */
	order(): Promise<void>;
	/** Checks that the ledger has exactly the confirmed orders. */
	prove(): Promise<void>;
}

const orders = byCallers(1, (shop: Shop) => shop.order());

function kindsOf({ isAlone }: Session): readonly (readonly [string, ShopKind])[] {
	return [[OURS, plainPostgres], ...(isAlone ? [] : [['Moleculer', moleculerPostgres] as const])];
}

export async function measureShops(session: Session): Promise<void> {
	const { opened, record, sized, turns } = session;
	const shops: Shop[] = [];
	for (const listed of kindsOf(session)) shops.push(await openShop(opened, listed));
	const proven = async (costs: Costs): Promise<Costs> => {
		for (const shop of shops) await shop.prove();
		return costs;
	};
	await record(shopRows.firstOrders, () =>
		inTurns(shops, turns({ warmUp: 0, operations: 200 }), orders).then(proven),
	);
	const rareOrders = byCallers(1, (shop: Shop) => Promise.all([shop.order(), sleep(500)]));
	await record(shopRows.rareOrders, () => together(shops, sized(20), rareOrders).then(proven));
	await record(shopRows.idle, () => idleCosts(session, shops));
}

export async function measurePooledShop(session: Session): Promise<void> {
	const shop = await openShop(session.opened, [OURS, plainPostgres], { isPooled: true });
	await orders(shop, 1);
	await session.record(pooledShopRow, () => idleCosts(session, [shop]));
}

export function countCalls(session: Session): Promise<void> {
	return session.record(callsRow, async () => {
		const costs = new Map<string, Cost>();
		for (const [subject, kind] of kindsOf(session)) {
			await using opened = new AsyncDisposableStack();
			const { directory } = (await openScratch(opened, false)).scratch;
			const NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ''} --import=${import.meta.resolve('./call-probe.ts')}`;
			const environment = { ...kind.environment, NODE_OPTIONS, BENCH_CALLS_DIRECTORY: directory };
			const shop = await openShop(opened, [subject, { ...kind, environment }]);
			const count = session.sized(200);
			await orders(shop, session.sized(100));
			await callsSinceLast(shop, directory);
			await orders(shop, count);
			costs.set(subject, { functionCalls: (await callsSinceLast(shop, directory)) / count });
			await shop.prove();
		}
		return costs;
	});
}

async function idleCosts({ sized }: Session, shops: readonly Shop[]): Promise<Costs> {
	// Polls slow down after the last order.
	await sleep(sized(15_000));
	return together(shops, sized(10), (_, seconds) => sleep(seconds * 1_000));
}

async function openShop(
	opened: AsyncDisposableStack,
	[subject, kind]: readonly [string, ShopKind],
	options: DatabaseOptions = {},
): Promise<Shop> {
	const database = await privateDatabase(opened, {
		distanceMs: 0,
		settings: ['autovacuum=off'],
		...options,
	});
	const shop = opened.adopt(await startShop(kind, database), (started) => started.stop());
	const customers = await Customers.of(shop, 1);
	// Moleculer loses the events for a node that its gossip has not yet announced.
	if (subject !== OURS) await sleep(GOSSIP_MS);
	let placed = 0;
	return {
		subject,
		database,
		ids: shop.ids,
		order: async () => {
			const n = placed++;
			assert.ok(
				isConfirmed(n, await customers.order(n)),
				`order ${n} of ${subject} is not confirmed`,
			);
		},
		prove: async () =>
			assert.equal(await customers.paidOrders(), placed, `the ledger of ${subject} is wrong`),
	};
}

/** Asks the probe in each process for its calls. */
async function callsSinceLast(shop: Shop, directory: string): Promise<number> {
	const counts = shop.ids().map(async (id) => {
		const file = join(directory, String(id));
		writeFileSync(file, '');
		process.kill(id, 'SIGUSR2');
		for (
			const endMs = performance.now() + REPORT_LIMIT_MS;
			performance.now() < endMs;
			await sleep(10)
		) {
			const line = readFileSync(file, 'utf8');
			if (line.endsWith('\n')) return Number(line);
		}
		throw new Error(`process ${id} does not report its calls`);
	});
	return (await Promise.all(counts)).reduce((sum, calls) => sum + calls, 0);
}
