import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import type { FleetProcess } from '@flotilla/server/admin';
import { faults } from './faults.ts';

function victimOf(t: TestContext): FleetProcess {
	const child = spawn('cat');
	t.after(() => child.kill('SIGKILL'));
	return { processId: Number(child.pid), data: '', fleet: undefined };
}

function isBroken({ processId }: FleetProcess): boolean {
	return ['status', 'limits'].some((file) =>
		/^(State:\tT|Max file size +0 )/m.test(readFileSync(`/proc/${processId}/${file}`, 'utf8')),
	);
}

for (const fault of ['freeze', 'slow', 'full-disk']) {
	test(`${fault} ends when the process group of its drill is killed`, async (t) => {
		const victim = victimOf(t);
		const script = `
			import { faults } from ${JSON.stringify(import.meta.resolve('./faults.ts'))};
			await faults['${fault}']([${JSON.stringify(victim)}], 600_000);`;
		const args = ['--conditions=flotilla-src', '--eval', script];
		using drill = spawn(process.execPath, args, { detached: true });
		while (!isBroken(victim)) await setTimeout(10, undefined, { signal: t.signal });
		process.kill(-Number(drill.pid), 'SIGKILL');
		while (isBroken(victim)) await setTimeout(10, undefined, { signal: t.signal });
	});
}

test('a second full-disk is rejected, because it would restore the limit of the first', async (t) => {
	const victim = victimOf(t);
	const first = faults['full-disk']([victim], 1);
	await assert.rejects(faults['full-disk']([victim], 1), /cannot write already/);
	await first;
	assert.ok(!isBroken(victim));
});
