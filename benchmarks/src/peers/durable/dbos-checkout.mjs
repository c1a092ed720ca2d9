// The workflows of ../dbos-shop. A step may run again after a crash, so each one is idempotent.
import { hash, randomUUID } from 'node:crypto';
import { DBOS } from '@dbos-inc/dbos-sdk';
import { call } from '../dbos-shop/calls.ts';
import { Rejection } from '../peer-shop/rejection.ts';
import { newPool } from './pool.mjs';

/** The attempts outlast an outage of several minutes. */
const RETRIES = { retriesAllowed: true, intervalSeconds: 0.2, backoffRate: 1.1, maxAttempts: 60 };

const step = (name, work) => DBOS.runStep(work, { name, ...RETRIES });
const ask = (service, action, input) => step(action, () => call(service, action, input));

/** Turns a rejection into a value, which DBOS records and does not retry. */
function asValue(error) {
	if (!(error instanceof Rejection)) throw error;
	return { rejection: [error.status, error.code, error.data] };
}

function orThrow(result) {
	if (result.rejection !== undefined) throw new Rejection(...result.rejection);
	return result;
}

/** @param {import('../peer-shop/orders.ts').Orders} orders */
export async function launch(orders) {
	const checkout = DBOS.registerWorkflow(
		async (placing) => {
			const order = await step('record', () => orders.place(placing).catch(asValue));
			if (order.status !== 'pending') return order;
			const { id: orderId, total } = order;
			const bill = { orderId, userId: placing.userId, total };
			const lines = order.lines.map(({ sku, quantity }) => ({ sku, quantity }));
			const { isReserved } = await ask('products', 'reserve', { ...bill, lines });
			let news = 'outOfStock';
			if (isReserved) {
				news = (await ask('payments', 'charge', bill)).isAccepted ? 'captured' : 'declined';
			}
			const decision = await step(
				'decide',
				async () => (await orders.report(orderId, news)) ?? orders.get(placing.userId, orderId),
			);
			if (isReserved && decision.status !== 'confirmed')
				await ask('products', 'release', { orderId });
			return { ...order, ...decision };
		},
		{ name: 'checkout' },
	);
	const cancellation = DBOS.registerWorkflow(
		async (userId, orderId) => {
			const order = await step('cancel', () => orders.cancel(userId, orderId).catch(asValue));
			if (order.rejection !== undefined) return order;
			await ask('payments', 'refund', { orderId });
			await ask('products', 'release', { orderId });
			return order;
		},
		{ name: 'cancellation' },
	);
	const url = process.env.STORE_DATABASE;
	DBOS.setConfig({
		name: 'shop',
		logLevel: 'error',
		systemDatabaseUrl: url,
		// The connections stay open while other subjects have their rounds.
		systemDatabasePool: newPool(url, { idleTimeoutMillis: 0 }),
	});
	await DBOS.launch();
	return {
		cancel: async (userId, id) => orThrow(await cancellation(userId, id)),
		place: async ({ userId, lines, idempotencyKey = randomUUID(), waitMs }) => {
			const placing = { userId, lines, idempotencyKey, waitMs: 0 };
			// Other lines under a used key start another workflow, whose first step rejects them.
			const workflowID = hash('sha256', JSON.stringify(placing));
			const handle = await DBOS.startWorkflow(checkout, { workflowID })(placing);
			const timeout = Promise.withResolvers();
			const timer = setTimeout(timeout.resolve, waitMs);
			const decided = await Promise.race([handle.getResult(), timeout.promise]).finally(() =>
				clearTimeout(timer),
			);
			// The key finds the pending order.
			return decided === undefined ? orders.place(placing) : orThrow(decided);
		},
	};
}
