import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import type { Fleet } from 'flotilla/run';
import { Audit, Bank, describe, InEuros } from './till.ts';

/** Waits until the services have as many effects as expected, and compares them. */
export async function expectEffects(fleet: Fleet, expected: readonly string[]): Promise<void> {
	let found: string[] = [];
	for (let polls = 0; polls < 1_200 && found.length < expected.length; polls++) {
		if (polls > 0) await setTimeout(50);
		const lists = [fleet.client(InEuros), fleet.client(Bank), fleet.client(Audit)];
		found = (await Promise.all(lists.map((one) => one.effects()))).flat().map(describe);
	}
	assert.deepEqual(found.sort(), expected.toSorted());
}

export function principalOf(tenant: string) {
	return { issuer: 'test', subject: 'ada', tenant, scopes: [] };
}
