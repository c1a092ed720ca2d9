import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { MeshStatus } from '@flotilla/mesh';
import { Orders, Products, Recommendations, Users, Wallets } from '@shop/contracts';
import { isFlotillaError } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { ShopProcesses } from './shop-processes.ts';

interface Plan {
	readonly certificateSeconds: number;
	/** The time without a control plane: less than half of the life of a certificate. */
	readonly outageMs: number;
	/** The delay of each caller between two calls. */
	readonly delayMs: number;
}

interface Counts {
	/** By kind of call. */
	readonly responded: Record<string, number>;
	forbidden: number;
	readonly failures: string[];
}

/** Calls the shop without retries while its authority is replaced, its control plane is dead, and a rule is withdrawn. */
export async function shopInMesh(plan: Plan): Promise<Counts> {
	await using shop = new ShopProcesses();
	await shop.start(plan.certificateSeconds);
	const until = async (holds: (status: MeshStatus) => boolean): Promise<void> => {
		for (
			const endMs = performance.now() + 60_000 + plan.certificateSeconds * 1_000;
			!holds(await shop.ask('mesh/status'));
			await sleep(250)
		) {
			assert.ok(
				performance.now() < endMs,
				`It never became true: ${holds}\n${counts.failures[0]}\n${shop.log}`,
			);
		}
	};
	const counts: Counts = { responded: {}, forbidden: 0, failures: [] };
	let isWithdrawn = false;
	await using _load = keepCalling(await callsOf(shop.url), plan, (kind, error) => {
		if (error === undefined) counts.responded[kind] = (counts.responded[kind] ?? 0) + 1;
		else if (isWithdrawn && kind === 'wallet' && isFlotillaError(error, 'FLOTILLA_FORBIDDEN'))
			counts.forbidden++;
		else counts.failures.push(`${kind}: ${error}`);
	});

	const next = (await shop.ask('mesh-control/rotate')).authorities[1]?.id;
	await until(
		({ authorities, processes }) =>
			authorities.length === 1 && processes.filter((one) => one.authority === next).length === 6,
	);

	await shop.killControlPlane();
	const killedAtMs = Date.now();
	await sleep(plan.outageMs);
	await shop.startControlPlane();

	isWithdrawn = true;
	const ofGateway = ['users', 'products', 'orders', 'recommendations'].map((to) => ({
		from: 'gateway',
		to,
	}));
	await shop.changePolicy((policy) => ({
		...policy,
		allow: [...ofGateway, ...policy.allow.filter(({ from }) => from !== 'gateway')],
	}));
	await until(({ processes }) =>
		processes.every(({ revision, issuedAtMs }) => revision === 2 && issuedAtMs > killedAtMs),
	);
	await until(({ calls }) =>
		calls.some(({ from, to }) => from === 'recommendations' && to === 'products'),
	);
	await until(
		({ calls }) => calls.flatMap(({ to, denied }) => (denied > 0 ? to : [])).join() === 'wallets',
	);
	return counts;
}

type Calls = Readonly<Record<string, (delayMs: number) => Promise<unknown>>>;

async function callsOf(baseUrl: string): Promise<Calls> {
	const users = httpClient(Users, { baseUrl });
	const person = { email: 'ada@example.com', password: 'analytical engine' };
	await users.register({ ...person, name: 'Ada' });
	let session = { ...(await users.signIn(person)), atMs: Date.now() };
	const options = { baseUrl, token: () => session.token, attemptsMax: 1 };
	const orders = httpClient(Orders, options);
	let last: string | undefined;
	return {
		product: () => httpClient(Products, options).get({ sku: 'COF-001' }),
		recommendation: () => httpClient(Recommendations, options).recommend({ sku: 'COF-001' }),
		wallet: () => httpClient(Wallets, options).get(),
		checkout: async (delayMs) => {
			if (Date.now() - session.atMs > 120_000)
				session = { ...(await users.signIn(person)), atMs: Date.now() };
			let order = await orders.place({
				lines: ['COF-001', 'COF-002'].map((sku) => ({ sku, quantity: 1 })),
			});
			for (let attempts = 0; order.status === 'pending' && attempts < 120; attempts++)
				order = await sleep(250).then(() => orders.get({ id: order.id }));
			assert.equal(order.status, 'confirmed');
			// Returns the stock. One order stays, so that there is something to recommend.
			if (last !== undefined) await orders.cancel({ id: last });
			last = order.id;
			await sleep(4 * delayMs);
		},
	};
}

function keepCalling(
	calls: Calls,
	{ delayMs }: Plan,
	ended: (kind: string, error?: unknown) => void,
): AsyncDisposable {
	let isRunning = true;
	const callers = Object.entries(calls).map(async ([kind, call]) => {
		for (; isRunning; await sleep(delayMs))
			await call(delayMs).then(
				() => ended(kind),
				(error) => ended(kind, error),
			);
	});
	return {
		[Symbol.asyncDispose]: async () => {
			isRunning = false;
			await Promise.all(callers);
		},
	};
}
