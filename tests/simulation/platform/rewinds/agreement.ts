import assert from 'node:assert/strict';
import type { Client, Contract } from 'flotilla';
import { Audit, Orders } from './contracts.ts';

export interface Clients {
	client<C extends Contract>(contract: C): Client<C>;
}

/** Asserts that each feature of the emitter has each stored order once, and returns those orders. */
export async function assertOwnAgreement(clients: Clients): Promise<readonly string[]> {
	const { placed, steps, projected, counted } = await clients.client(Orders).state();
	const all = placed.flatMap((id) => [`${id} loaded`, `${id} packed`, `${id} shipped`]);
	assert.deepEqual(steps, all.sort(), 'jobs and sagas');
	assert.deepEqual(counted, placed, 'the aggregate');
	assert.deepEqual(projected, placed, 'the projection of the emitter');
	return placed;
}

/** The same for both services. Only the subscriber may also have lost orders. */
export async function assertAgreement(clients: Clients): Promise<readonly string[]> {
	const [audit, placed] = [clients.client(Audit), await assertOwnAgreement(clients)];
	assert.deepEqual(await audit.projected({}), placed, 'the projection in another database');
	const delivered = (await audit.delivered()).filter((id) => placed.includes(id));
	assert.deepEqual(delivered, placed, 'the subscriber');
	return placed;
}

/** Reads a stream up to an order, and returns the tokens by order. */
export async function tokensUntil(
	clients: Clients,
	last: string,
	after?: string,
): Promise<ReadonlyMap<string, string>> {
	const tokens = new Map<string, string>();
	for await (const { token, data } of clients.client(Audit).follow({ after })) {
		if (tokens.set(data.id, token).has(last)) break;
	}
	return tokens;
}
