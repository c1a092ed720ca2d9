import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeMessage } from './decode.ts';
import { encodeMessage } from './encode.ts';
import type { Field } from './message-type.ts';
import { protoJsonTypes } from './proto-json-types.ts';

// The peer of the other tests, protobufjs 7, writes the key 'false' as true.
test('a map keeps the key false, also if its sender leaves it out', () => {
	const field: Field = {
		number: 1,
		name: 'flags',
		type: 'string',
		shape: 'map',
		absent: 'empty',
		key: protoJsonTypes.get('bool'),
	};
	const type = { name: 'Flags', fields: new Map([[1, field]]) };
	const value = { flags: { false: 'a' } };
	assert.equal(Buffer.from(encodeMessage(type, value)).toString('hex'), '0a050800120161');
	assert.deepEqual(decodeMessage(type, Buffer.from('0a03120161', 'hex'), { depth: 2 }), value);
});
