import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import type { CapacityPlan } from './plan.ts';

/** Each call takes 20 ms of CPU time, however busy the machine is. */
const APP = `
import { app, contract, service } from 'flotilla';
import { z } from 'zod';
const Work = contract('work', { version: 1, queries: { once: { output: z.object({}), http: 'GET /once', auth: 'public' } } });
const usedUs = () => process.cpuUsage().user + process.cpuUsage().system;
const once = () => { for (const end = usedUs() + 20_000; usedUs() < end; ); return {}; };
export default app('working', [service(Work, { migrations: [] }, () => ({ queries: { once } }))]);`;

test('a load test and the telemetry both report the cost of a call, and that one SQLite writer is too few', () =>
	inDirectory({ 'app.ts': APP }, async (directory) => {
		const capacity = (...args: readonly string[]) =>
			flotilla(directory, 'capacity', '--rate', '500', '--json', ...args);
		assert.match((await capacity()).stderr, /has no telemetry/);
		assert.match((await capacity('--from', 'app.ts')).stderr, /app.ts is no measurement/);
		await using run = new RunningCommand({ directory }, 'run', '--port', '0');
		await run.url();
		const load = await flotilla(
			directory,
			'load',
			'work.once',
			'--rate',
			'5',
			'--for',
			'6s',
			'--out',
			'load.json',
		);
		assert.match(load.stderr, /^ +\d+ s +\d+ calls +0 failed +p50/m);
		assert.match(load.stdout, /^in all +\d+ calls +0 failed/);
		await run.stop('SIGTERM');
		for (const source of [['--from', 'load.json'], []]) {
			const { code, stdout, stderr } = await capacity(...source);
			assert.equal(code, 1, stderr);
			const { groups, bottleneck, memoryMiB }: CapacityPlan = JSON.parse(stdout);
			// The start of the process counts, too, so this only finds wrong units and missing metrics.
			const cpuMs = groups[0]?.cpuMsPerRequest ?? 0;
			assert.ok(cpuMs > 5 && cpuMs < 2_000 && memoryMiB > 20 && memoryMiB < 2_000, stdout);
			assert.equal(bottleneck?.resource, 'one SQLite writer');
		}
	}));
