import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Crdt, type CrdtReplica, counter, mapOf, register, set } from './data-types.ts';
import { type CrdtState, dotStore } from './dot-store.ts';

/** Two replicas of a value. `exchange` delivers the differences so far, but for one that is lost. */
function pairOf<Handle>(type: Crdt<Handle>) {
	const states = { a: dotStore.empty, b: dotStore.empty };
	const sent: CrdtState[] = [];
	const replicaOf = (writer: 'a' | 'b'): CrdtReplica => ({
		writer,
		under: (path) => dotStore.under(states[writer], path),
		async write(path, json) {
			const difference = dotStore.write(states[writer], { writer, path, json });
			states[writer] = dotStore.merge(states[writer], difference);
			sent.push(difference);
		},
	});
	const exchange = (lost?: number): void => {
		const arrived = sent.filter((_, at) => at !== lost);
		states.a = arrived.reduce(dotStore.merge, states.a);
		states.b = arrived.reduce(dotStore.merge, states.b);
	};
	return { a: type.open(replicaOf('a'), []), b: type.open(replicaOf('b'), []), exchange };
}

test('a counter counts each change once, also when a difference is lost or repeated', async () => {
	const { a, b, exchange } = pairOf(counter);
	await Promise.all([a.add(1), a.add(10), a.add(100), b.add(-5)]);
	for (const lost of [1, undefined]) {
		exchange(lost);
		assert.deepEqual([a.get(), b.get()], [106, 106]);
	}
});

test('a set keeps a removal, unless the element was added again concurrently', async () => {
	const { a, b, exchange } = pairOf(set);
	await Promise.all([a.add('tea'), a.add('jam')]);
	exchange();
	await Promise.all([b.remove('tea'), b.remove('jam'), a.add('jam')]);
	exchange();
	assert.deepEqual([a.get(), b.get(), a.has('tea')], [['jam'], ['jam'], false]);
});

test('a register agrees on one of two concurrent writes, and a later one replaces both', async () => {
	const { a, b, exchange } = pairOf(register<string>());
	await Promise.all([a.set('red'), b.set('blue')]);
	exchange();
	assert.deepEqual([a.get(), b.get()], ['blue', 'blue']);
	await a.set('green');
	exchange();
	assert.equal(b.get(), 'green');
});

test('a map removes only the writes that it has seen', async () => {
	const { a, b, exchange } = pairOf(mapOf(mapOf(counter)));
	await Promise.all([a.at('ann').at('tea').add(2), a.at('ann').at('jam').add(2)]);
	exchange();
	await Promise.all([b.remove('ann'), a.at('ann').at('jam').add(1)]);
	exchange();
	assert.deepEqual([a.at('ann').keys(), b.at('ann').at('jam').get()], [['jam'], 3]);
});

test('a value that does not fit its type is rejected', async () => {
	const { a } = pairOf(counter);
	await a.add(1);
	for (const amount of [0.5, Number.NaN, Number.MAX_SAFE_INTEGER])
		await assert.rejects(a.add(amount), TypeError);
	assert.equal(a.get(), 1);
	await assert.rejects(pairOf(register()).a.set(undefined), TypeError);
	await assert.rejects(pairOf(set).a.add(7 as never), TypeError);
});
