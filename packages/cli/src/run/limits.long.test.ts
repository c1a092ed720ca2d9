import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import { RunningCommand } from './testing-running-command.ts';

const APP = `
	import { app, contract, service } from 'flotilla';
	import { z } from 'zod';
	const input = z.object({ text: z.string(), delayMs: z.int() });
	export const Texts = contract('texts', {
		version: 1,
		commands: { send: { input, idempotent: true, http: 'POST /send', auth: 'public' } },
	});
	const send = ({ delayMs }) => new Promise((resolve) => setTimeout(resolve, delayMs));
	export default app('texts', [service(Texts, () => ({ commands: { send } }))]);`;

const config = (limits: string): string =>
	`export default { telemetry: 'off', trustedProxies: ['10.0.0.0/8'], limits: { ${limits} } };`;

for (const command of ['run', 'dev', 'up']) {
	test(`${command} applies the limits of the file and of the environment`, async () => {
		const files = { 'app.ts': APP, 'flotilla.config.ts': config('bodyBytes: 2_000_000') };
		await inDirectory(files, async (directory) => {
			const variables = { FLOTILLA_LIMITS_CALL_TIMEOUT_MS: '2000' };
			await using app = new RunningCommand({ directory, variables }, command, '--port', '0');
			const url = await app.url();
			const statusOf = async (length: number, delayMs: number): Promise<number> => {
				const body = JSON.stringify({ text: 'x'.repeat(length), delayMs });
				const headers = { 'content-type': 'application/json' };
				return (await fetch(`${url}/v1/send`, { method: 'POST', headers, body })).status;
			};
			assert.equal(await statusOf(1_500_000, 0), 204);
			assert.equal(await statusOf(1, 5_000), 504);
			await app.stop('SIGTERM');
		});
	});
}

test('sim applies the limits of the file, and a saved finding keeps them', async () => {
	const simulation = `
		import { simulation } from '@flotilla/simulator';
		import { Texts } from '../app.ts';
		export default simulation('slow', import.meta.resolve('../app.ts'), { instances: 1, faults: 'none' }, async (world) => {
			await world.client(Texts).send({ text: '', delayMs: 500 });
		});`;
	const files = {
		'app.ts': APP,
		'src/slow.sim.ts': simulation,
		'flotilla.config.ts': config('callTimeoutMs: 100, eventRetentionMs: Infinity, bodyBytes: 2048'),
	};
	await inDirectory(files, async (directory) => {
		const sim = (path: string, ...args: string[]) => flotilla(directory, 'sim', path, ...args);
		assert.match((await sim('src/slow.sim.ts', '--seed', '1')).stdout, /FLOTILLA_TIMEOUT|DEADLINE/);
		rmSync(join(directory, 'flotilla.config.ts'));
		assert.equal((await sim('src', '--seed', '1')).code, 0);
		const [saved = ''] = readdirSync(join(directory, 'src/regressions'));
		assert.equal((await sim(`src/regressions/${saved}`)).code, 1);
	});
});

test('the files of a deployment wait for a stop as long as drainMs needs', async () => {
	const files = { 'app.ts': APP, 'flotilla.config.ts': config('drainMs: 60_000') };
	await inDirectory(files, async (directory) => {
		for (const [target, file, wait] of [
			['kubernetes', 'processes/app.yaml', /terminationGracePeriodSeconds: 250$/m],
			['compose', 'compose.yaml', /stop_grace_period: 245s$/m],
			['systemd', 'texts.service', /TimeoutStopSec=245$/m],
		] as const) {
			await flotilla(
				directory,
				'deploy',
				target,
				'--out',
				target,
				...(target === 'systemd' ? [] : ['--image', 'texts:1']),
			);
			assert.match(readFileSync(join(directory, target, file), 'utf8'), wait);
		}
	});
});
