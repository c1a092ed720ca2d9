import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { contract } from '../contract/contract.ts';
import { defaultLimits, limitTable } from '../limits.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { resolveLimits } from './resolve-limits.ts';
import { run } from './run.ts';

const empty = app('empty', [service(contract('idle', { version: 1 }), () => ({}))]);
const address = { host: '127.0.0.1', port: 0 };

const mistakes: readonly (readonly [options: object, message: RegExp])[] = [
	[{ limit: {} }, /'run' has no option 'limit'\. Did you mean 'limits'\?/],
	[{ logLevl: undefined }, /Did you mean 'logLevel'\?/],
	[{ transport: { tokn: '' } }, /'transport' has no option 'tokn'\. Did you mean 'token'\?/],
	[{ transport: { listen: { ...address, prt: 1 } } }, /'transport\.listen' .* 'port'\?/],
	[{ transport: { tls: { privatKey: '' } } }, /'transport\.tls' .* 'privateKey'\?/],
	[{ operations: { ...address, hots: '' } }, /'operations' .* 'host'\?/],
	[{ settings: { idle: { key: '' } } }, /'idle', which has no settings/],
	[{ limits: { drainMS: 1 } }, /'limits' has no option 'drainMS'\. Did you mean 'drainMs'\?/],
	[{ limits: { constructor: 1 } }, /no option 'constructor'/],
	[{ limits: null }, /'limits' must be an object/],
	[{ limits: { drainMs: -1 } }, /'drainMs' is -1, but must be a whole number from 0 to 3600000 ms/],
	[{ limits: { drainMs: '30' } }, /'drainMs' is of type string/],
	[
		{ limits: { sessionTtlMs: 60_000 } },
		/'accessTokenTtlMs' is 600000, .* 'sessionTtlMs', which is 60000/,
	],
];

test('an unknown option or an invalid limit is rejected before anything is created', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'options-'));
	const dataDir = join(directory.path, 'data');
	for (const [options, message] of mistakes) {
		await assert.rejects(run(empty, { dataDir, ...options }), {
			code: 'FLOTILLA_CONFIGURATION',
			message,
		});
	}
	assert.equal(existsSync(dataDir), false);
});

test('each limit accepts the whole numbers of its range, and nothing else', () => {
	const others = {
		accessTokenTtlMs: limitTable.accessTokenTtlMs.min,
		sessionTtlMs: limitTable.sessionTtlMs.max,
	};
	for (const [name, { min, default: usual, max }] of Object.entries(limitTable)) {
		const resolve = (value: number) => resolveLimits({ ...others, [name]: value });
		for (const value of [min, usual, max]) assert.equal(Reflect.get(resolve(value), name), value);
		const beyond = max === Infinity ? [] : [max + 1, Infinity];
		for (const value of [min - 1, min + 0.5, Number.NaN, ...beyond]) {
			assert.throws(() => resolve(value), new RegExp(`'${name}' is ${value}, `));
		}
	}
});

test('two fleets in one process have their own limits, which cannot change', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'options-'));
	const limits = { callDepth: 5 };
	await using one = await run(empty, { dataDir: join(directory.path, 'one'), limits });
	limits.callDepth = 6;
	await using other = await run(empty, { dataDir: join(directory.path, 'other') });
	assert.deepEqual([one.limits, other.limits], [{ ...defaultLimits, callDepth: 5 }, defaultLimits]);
	assert.ok(Object.isFrozen(one.limits));
});
