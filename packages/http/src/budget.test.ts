import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Budget, type Claim, type Client, type Holder } from './budget.ts';

const yielding: Holder = { revoke: () => {} };

/** Takes units until the budget rejects one, and returns their number. */
function fill(budget: Budget, clientOf: (index: number) => Client, holder?: Holder): number {
	let taken = 0;
	while (budget.take(clientOf(taken), 1, holder) !== undefined) taken++;
	return taken;
}

test('one client gets half, and each further one half of the rest', () => {
	const budget = new Budget(256);
	const taken = ['a', 'b', 'c'].map((address) => fill(budget, () => ({ address })));
	assert.deepEqual(taken, [128, 64, 32]);
	assert.ok(budget.take({ address: 'newcomer' }, 32));
});

test('many addresses of one principal, and many principals of one address or tenant, gain nothing', () => {
	const taken = (clientOf: (index: number) => Client) => fill(new Budget(1_000), clientOf);
	const ofPrincipal = taken((index) => ({ address: `${index}`, principal: 'eve' }));
	const ofAddress = taken((index) => ({ address: 'a', principal: `${index}` }));
	const ofTenant = taken((index) => ({ address: `${index}`, principal: `${index}`, tenant: 't' }));
	assert.deepEqual([ofPrincipal, ofAddress, ofTenant], [500, 500, 750]);
});

test('a client can use a whole budget for one claim, also step by step, but for no second one', () => {
	const budget = new Budget(100);
	const claim = budget.take({ address: 'a' }, 10) as Claim;
	assert.deepEqual([claim.resize(60), claim.resize(101), claim.resize(100)], [true, false, true]);
	assert.ok(claim.resize(60));
	assert.equal(budget.take({ address: 'a' }, 1), undefined);
	claim.release();
	claim.release();
	assert.deepEqual([claim.resize(1), budget.free], [false, 100]);
});

test('a share has a maximum, if the budget sets one', () => {
	const taken = fill(new Budget(100, { shareMax: 7 }), () => ({ address: 'a' }));
	assert.equal(taken, 7);
});

test('a newcomer finds room beside any attackers, at the cost of the heaviest one', () => {
	const budget = new Budget(256);
	const revoked: string[] = [];
	for (let attacker = 0; attacker < 50; attacker++) {
		const address = `attacker ${attacker}`;
		assert.ok(fill(budget, () => ({ address }), { revoke: () => revoked.push(address) }) > 0);
	}
	assert.equal(revoked[0], 'attacker 0');
	const light = { revoke: () => assert.fail('A client with two units keeps them.') };
	for (const _ of [1, 2]) assert.ok(budget.take({ address: 'newcomer' }, 1, light));
	for (let attacker = 50; attacker < 400; attacker++) {
		fill(budget, () => ({ address: `attacker ${attacker}` }), yielding);
	}
});

test('a user finds room beside attackers with the same address or tenant', () => {
	for (const [attackerOf, user] of [
		[() => ({ address: 'office' }), { address: 'office', principal: 'ada' }],
		[() => ({ address: 'office', principal: 'eve' }), { address: 'office' }],
		[
			(index) => ({ address: `${index % 3}`, principal: `${index % 3}`, tenant: 't' }),
			{ address: 'home', principal: 'ada', tenant: 't' },
		],
	] satisfies [(index: number) => Client, Client][]) {
		const budget = new Budget(100);
		for (let index = 0; index < 300; index++) budget.take(attackerOf(index), 1, yielding);
		assert.ok(fill(budget, () => user) >= 8, JSON.stringify(user));
	}
});

test('a claim stays while its holder cannot give it up', () => {
	const budget = new Budget(10);
	let isRevocable = false;
	budget.take({ address: 'a' }, 10, { isRevocable: () => isRevocable, revoke: () => {} });
	assert.equal(budget.take({ address: 'b' }, 1), undefined);
	isRevocable = true;
	assert.equal(budget.take({ address: 'b' }, 11), undefined);
	assert.equal(budget.free, 0);
	assert.ok(budget.take({ address: 'b' }, 1));
});

test('a client may displace its own oldest claim, but never that of a lighter client', () => {
	const budget = new Budget(9, { displacesOldest: true });
	const revoked: unknown[] = [];
	budget.take({ address: 'light' }, 1, { revoke: () => revoked.push('light') });
	for (let index = 0; index < 7; index++) {
		assert.ok(budget.take({ address: 'heavy' }, 1, { revoke: () => revoked.push(index) }));
	}
	assert.deepEqual(revoked, [0, 1, 2]);
});

test('a client keeps its account while thousands of others come and go', () => {
	const budget = new Budget(10);
	const claim = budget.take({ address: 'a' }, 0) as Claim;
	for (let index = 0; index < 5_000; index++) budget.take({ address: `${index}` }, 1)?.release();
	claim.resize(5);
	assert.equal(budget.take({ address: 'a' }, 1), undefined);
});

test('whatever clients do, the claims never exceed the budget, and all of it comes back', async () => {
	const name = fc.constantFrom('a', 'b', 'c');
	const optional = fc.option(name, { nil: undefined });
	const step = fc.record({
		client: fc.record({ address: name, principal: optional, tenant: optional }),
		action: fc.constantFrom('take', 'take', 'resize', 'release'),
		amount: fc.nat(60),
		index: fc.nat(),
	});
	const steps = fc.array(step, { maxLength: 60, size: 'max' });
	await fc.assert(
		fc.property(steps, fc.boolean(), (all, displacesOldest) => {
			const budget = new Budget(100, { displacesOldest });
			const held = new Map<Claim, number>();
			for (const { client, action, amount, index } of all) {
				const some = [...held.keys()][index % held.size];
				if (action === 'take' || some === undefined) {
					const claim = budget.take(client, amount, { revoke: () => held.delete(claim as Claim) });
					if (claim !== undefined) held.set(claim, amount);
				} else if (action === 'release') {
					some.release();
					held.delete(some);
				} else if (some.resize(amount)) held.set(some, amount);
				assert.ok(budget.free >= 0);
				assert.equal(budget.free, 100 - [...held.values()].reduce((a, b) => a + b, 0));
			}
			for (const claim of held.keys()) claim.release();
			assert.ok(budget.take({ address: 'a', principal: 'a', tenant: 'a' }, 100));
		}),
	);
});
