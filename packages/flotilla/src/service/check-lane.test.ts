import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from '../contract/contract.ts';
import type { LaneOptions } from '../contract/definition.ts';
import { service } from './service.ts';

test('a service is rejected if a lane of its contract could run no jobs', () => {
	const wrong: readonly (readonly [object, string])[] = [
		[{ concurrency: 0 }, 'concurrency is 0, but must be 1 to 1024'],
		[{ concurrencyPerGroup: 1.5 }, 'concurrencyPerGroup is 1.5, but must be 1 to 1024'],
		[{ perSecond: 0 }, 'perSecond is 0, but must be 0.001 to 1000'],
		[{ fair: 'yes' }, 'fair must be true or false'],
	];
	for (const [lane, reason] of wrong) {
		const Mailer = contract('mailer', { version: 1, commands: { send: lane as LaneOptions } });
		assert.throws(() => service(Mailer, () => ({ commands: { send: () => undefined } })), {
			code: 'FLOTILLA_CONTRACT_INVALID',
			message: new RegExp(`mailer@1/send is invalid: ${reason}`),
		});
	}
});
