import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Operation } from '../../../contract/compile-operations.ts';
import { contract } from '../../../contract/contract.ts';
import { checkLaneOverrides, laneOptionsOf } from './lane-overrides.ts';

const Mailer = contract('mailer', {
	version: 2,
	commands: { send: { concurrency: 4, perSecond: 10 } },
});

test('an operator overrides single options of a lane', () => {
	const send = Mailer.operations.get('send') as Operation;
	const options = laneOptionsOf(send, { 'mailer.send': { perSecond: 0.5, fair: true } });
	assert.deepEqual(options, { concurrency: 4, perSecond: 0.5, fair: true });
});

test('a wrong command, option or value is named', () => {
	const wrong: readonly (readonly [object, RegExp])[] = [
		[{ 'mailer.sent': {} }, /no command of the app. Did you mean 'mailer.send'/],
		[{ 'mailer.send': 4 }, /must be an object/],
		[{ 'mailer.send': { concurency: 4 } }, /Did you mean 'concurrency'/],
		[{ 'mailer.send': { concurrencyPerGroup: 0 } }, /'lanes.mailer.send'.*concurrencyPerGroup/],
		[{ 'mailer.send': { fair: 'yes' } }, /fair must be true or false/],
	];
	for (const [lanes, message] of wrong) {
		assert.throws(() => checkLaneOverrides(lanes as never, [Mailer]), {
			code: 'FLOTILLA_CONFIGURATION',
			message,
		});
	}
});
