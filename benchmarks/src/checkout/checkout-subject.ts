import type { Plan } from '../harness/plan.ts';
import { treeSize } from '../harness/process-tree.ts';
import { median } from '../harness/statistics.ts';
import type { Footprint, Subject } from '../harness/subject.ts';
import type { HttpResponse } from '../load/http-connection.ts';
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
	const coldStartsMs: number[] = [];
	const starts = isBrief && kind.processes.length > 1 ? 1 : trials;
	let shop = await startShop(kind);
	while (coldStartsMs.push(shop.coldStartMs) < starts) {
		await shop.stop();
		shop = await startShop(kind);
	}
	opened.defer(() => shop.stop());
	const customers = await Customers.of(shop, accountsFor(trials));
	const constant = { linesOfCode: linesOfCode(kind.sources), coldStartMs: median(coldStartsMs) };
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
		...(kind.onPostgres && {
			serverProcesses: () => shop.serverProcesses(),
			count: () => countOrders(kind, trials),
		}),
		...(kind.processes.length > 1 && {
			observe: () => observeCrashes(shop, customers, { ...kind, trials }),
		}),
		close: () => running.disposeAsync(),
	};
}
