import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NodeCryptography } from '../../node/cryptography.ts';
import { utf8 } from '../consensus/bytes.ts';
import { Keyring } from './keyring.ts';
import { parties } from './testing-parties.ts';

test('a message counts only unchanged, from its sender, at its receiver, in its group', async () => {
	const settingsOf = await parties();
	const of = (member: string, group = 'one') =>
		new Keyring(group, { ...settingsOf(member), crypto: new NodeCryptography() });
	const letter = { from: 'a', to: 'b/client', message: utf8('hello') };
	const [b, sealed] = [of('b'), of('a').seal(letter)];
	assert.deepEqual(b.open(sealed), letter);
	assert.equal(of('c').open(sealed), undefined);
	assert.equal(b.open(of('c').seal(letter)), undefined);
	assert.equal(b.open(of('a', 'another').seal(letter)), undefined);
	assert.ok(!b.verify('a', letter.message, of('a', 'another').sign(letter.message)));
	for (const [at, byte] of sealed.entries()) {
		assert.equal(b.open(sealed.with(at, byte ^ 0x80)) ?? b.open(sealed.subarray(0, at)), undefined);
	}
});
