import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { run } from './run.ts';
import type { RunOptions } from './run-options.ts';

const Reported = z.object({ smsKey: z.string(), perMail: z.int() });
const Texts = contract('text-messages', { version: 1, queries: { notify: { output: Reported } } });
const Other = contract('other', { version: 1 });

const settings = z.object({ smsKey: z.string().min(8), perMail: z.int().default(1) });
const texts = service(Texts, { settings }, ({ settings }) => ({
	queries: { notify: () => settings },
}));
const other = service(Other, { settings: z.object({ url: z.url() }) }, () => ({}));
const tested = app('tested', [texts, other]);

/** Runs the text messages, and returns their settings. */
async function report(
	environment: Readonly<Record<string, string>>,
	given?: RunOptions['settings'],
	serve: readonly string[] = ['text-messages'],
): Promise<unknown> {
	const directory = await mkdtemp(join(tmpdir(), 'settings-'));
	const dataDir = join(directory, 'data');
	const host = { ...nodeHost(), environment };
	const options = {
		dataDir,
		serve,
		host,
		logLevel: 'error',
		...(given && { settings: given }),
	} as const;
	try {
		await using fleet = await run(tested, options);
		return await fleet.client(Texts).notify();
	} catch (error) {
		assert.equal(existsSync(dataDir), false, 'nothing was opened');
		throw error;
	} finally {
		await rm(directory, { recursive: true, force: true });
	}
}

test('a service has its own settings, from the code or the environment', async () => {
	const given = { 'text-messages': { smsKey: 'from the code' } };
	assert.deepEqual(await report({}, given), { smsKey: 'from the code', perMail: 1 });
	const environment = {
		TEXT_MESSAGES_SMS_KEY: 'from outside',
		TEXT_MESSAGES_PER_MAIL: '3',
		// Kubernetes makes such variables for each service.
		TEXT_MESSAGES_PORT: 'tcp://10.0.0.1:80',
	};
	assert.deepEqual(await report(environment, given), { smsKey: 'from outside', perMail: 3 });
});

test('all wrong settings are reported before startup, by their variables and without their values', async () => {
	const environment = { TEXT_MESSAGES_SMS_KEY: 'secret' };
	const given = { 'text-messages': { perMial: 2 }, 'text-message': {} };
	await assert.rejects(report(environment, given, ['text-messages', 'other']), (error) => {
		const { code, message, details } = error as FlotillaError;
		assert.equal(code, 'FLOTILLA_CONFIGURATION');
		assert.doesNotMatch(message, /secret/);
		const problems = details.problems as readonly string[];
		assert.equal(problems.length, 4);
		assert.match(problems[0] ?? '', /'settings' names 'text-message', .* 'text-messages'\?/);
		assert.match(problems[1] ?? '', /'perMial' in the settings of text-messages .* perMail\?/);
		assert.match(problems[2] ?? '', /^TEXT_MESSAGES_SMS_KEY: /);
		assert.match(problems[3] ?? '', /^OTHER_URL: /);
		return true;
	});
});
