import type { Plan } from '../harness/plan.ts';
import { treeSize } from '../harness/process-tree.ts';
import { median } from '../harness/statistics.ts';
import type { Footprint, Subject } from '../harness/subject.ts';
import type { HttpResponse } from '../load/http-connection.ts';
import { privateDatabase } from '../load/private-database.ts';
import { observeCrashes } from './crashes.ts';
import { accountsFor, Customers, isConfirmed } from './customers.ts';
import { linesOfCode } from './lines-of-code.ts';
import { countOrders } from './order-counts.ts';
import { startShop } from './running-shop.ts';
import type { ShopKind } from './shop-kind.ts';

/** Starts a shop in separate processes. This process simulates its customers. */
export async function checkoutSubject(
	kind: ShopKind,
	{ trials, isBrief }: Plan,
): Promise<Subject<HttpResponse>> {
	await using opened = new AsyncDisposableStack();
	const { onPostgres, distanceMs } = kind;
	const database = onPostgres && (await privateDatabase(opened, { distanceMs }));
	const coldStartsMs: number[] = [];
	const starts = onPostgres || (isBrief && kind.processes.length > 1) ? 1 : trials;
	let shop = await startShop(kind, database);
	while (coldStartsMs.push(shop.coldStartMs) < starts) {
		await shop.stop();
		shop = await startShop(kind);
	}
	opened.defer(() => shop.stop());
	const customers = await Customers.of(shop, accountsFor(trials));
	const constant = {
		linesOfCode: linesOfCode(kind.sources),
		...(!onPostgres && { coldStartMs: median(coldStartsMs) }),
	};
	const isNear = distanceMs === undefined;
	const running = opened.move();
	return {
		get footprint(): Footprint {
			return { processes: treeSize(shop.processes()), ...constant };
		},
		operate: (n) => customers.order(n),
		isRight: isConfirmed,
		handlerRuns: () => customers.paidOrders(),
		processes: () => shop.processes(),
		prove: () => customers.prove(),
		...(onPostgres && { serverProcesses: () => shop.serverProcesses() }),
		...(onPostgres && isNear && { count: () => countOrders(kind, trials) }),
		...(isNear &&
			kind.processes.length > 1 && {
				observe: () => observeCrashes(shop, customers, { ...kind, trials }),
			}),
		close: () => running.disposeAsync(),
	};
}
