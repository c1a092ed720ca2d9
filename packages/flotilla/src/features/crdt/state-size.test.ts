import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dotStore } from '@flotilla/protocols/crdt';
import * as fc from 'fast-check';
import { entriesBytes, stateBytes } from './state-size.ts';

test('the size of a state is that of its JSON, after each write', async () => {
	const text = fc.string({ unit: 'binary', maxLength: 3 });
	const path = fc.array(fc.constantFrom('a', 'é', '"'), { minLength: 1, maxLength: 2 });
	const write = fc.record({ writer: text, path, json: fc.option(text, { nil: undefined }) });
	const property = fc.property(fc.array(write), (writes) => {
		let state = dotStore.empty;
		for (const one of writes) {
			state = dotStore.merge(state, dotStore.write(state, one));
			assert.equal(stateBytes(state), Buffer.byteLength(JSON.stringify(state)));
			assert.equal(entriesBytes(state.entries), Buffer.byteLength(JSON.stringify(state.entries)));
		}
	});
	await fc.assert(property, { seed: 1 });
});
