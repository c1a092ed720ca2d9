import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import { PROCESSES } from '../up/testing-processes.ts';
import type { Outcome } from './outcome.ts';
import { HELD_START, holdStarts } from './testing-held-start.ts';

test('a drill breaks one process of a real fleet, and measures what its callers notice', async () => {
	const app = HELD_START + PROCESSES.replace('queries: { ask: ()', 'start, $&');
	await inDirectory({ 'app.ts': app }, async (directory) => {
		await using up = new RunningCommand({ directory }, 'up', '--port', '0', '--instances', 'who=2');
		const url = await up.url();
		const drill = async (...args: readonly string[]): Promise<Outcome> => {
			const options = ['--rate', '20', '--before', '2s', '--for', '3s', '--json'];
			const { code, stdout, stderr } = await flotilla(directory, 'drill', ...options, ...args);
			// On a busy machine, calls may be slow until the end.
			assert.ok(code === 0 || code === 1, stderr);
			const outcome = JSON.parse(stdout) as Outcome;
			const after = outcome.phases[2];
			assert.ok(after && after.failed < after.requests / 2, stdout);
			return outcome;
		};

		// Each of these hits the only process of a service.
		const [killed] = await Promise.all([
			drill('kill', 'asker', 'asker.ask'),
			holdStarts(directory, up.says('stderr', /^asker-1 +ended by SIGKILL/m), () =>
				fetch(`${url}/v1/ask`),
			),
		]);
		assert.ok(Number(killed.phases[1]?.failed) > 0, JSON.stringify(killed));

		const frozen = await drill('freeze', 'asker', 'asker.ask', '--after', '6s');
		assert.ok(Number(frozen.phases[1]?.longestMs) > 2_500, JSON.stringify(frozen));

		const slowed = await drill('slow', 'asker', 'asker.ask', '--after', '2s');
		const [before, during] = slowed.phases;
		assert.ok(Number(during?.p50Ms) > Number(before?.p50Ms) + 20, JSON.stringify(slowed));

		// The service has two processes, so nobody notices.
		const restarted = await drill('restart', 'who', 'asker.ask', '--rate', '50', '--after', '2s');
		assert.deepEqual(restarted.failures, {});
		await up.says('stderr', /^who-1 +ended with exit code 0/m);
		await up.says('stderr', /^who-2 +ended with exit code 0/m);

		const hasty = await flotilla(directory, 'drill', 'kill', 'who', 'asker.ask', '--after', '1s');
		assert.equal(hasty.code, 2);
		assert.match(hasty.stderr, /--after takes 2s to 10m/);

		const rejected = await flotilla(directory, 'drill', 'kill', 'nobody', 'asker.ask');
		assert.equal(rejected.code, 2);
		assert.match(
			rejected.stderr,
			/No process here runs 'nobody'. There are processes for: asker, gateway, who\. The log of `flotilla up`/,
		);
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});

test('a process continues when the drill that froze it is interrupted, and one that has ended gets no fault', async () => {
	await inDirectory({ 'app.ts': PROCESSES }, async (directory) => {
		await using up = new RunningCommand({ directory }, 'up', '--port', '0');
		await up.url();
		// The default rate overloads a busy machine, and a drill injects no fault into a process that does not respond.
		const args = ['drill', 'freeze', 'who', 'asker.ask', '--before', '2s', '--rate', '2'];
		await using drill = new RunningCommand({ directory }, ...args);
		const victim = await drill.says('stderr', /freeze who \(process (\d+)\)/);
		const isStopped = (): boolean =>
			/^State:\tT/m.test(readFileSync(`/proc/${victim}/status`, 'utf8'));
		while (!isStopped()) {
			assert.equal(drill.child.exitCode, null, drill.stderr);
			await setTimeout(10);
		}
		assert.equal(await drill.stop('SIGINT'), 130);
		const isLeftStopped = isStopped();
		// A stopped process would outlive a failed test.
		process.kill(Number(victim), 'SIGCONT');
		assert.ok(!isLeftStopped);

		await using late = new RunningCommand({ directory }, ...args);
		process.kill(Number(await late.says('stderr', /freeze who \(process (\d+)\)/)), 'SIGKILL');
		await late.says('stderr', /Process \d+ of who has ended .* before the fault/);
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});

const NOTES = `${HELD_START}
import { app, contract, service } from 'flotilla';

const Notes = contract('notes', { version: 1, commands: { write: { http: 'POST /notes', auth: 'public' } } });
const Time = contract('time', { version: 1, queries: { now: { http: 'GET /time', auth: 'public' } } });
export default app('office', [
	service(Notes, { migrations: [] }, ({ tx }) => ({
		start,
		commands: { write: () => tx(() => {}) },
	})),
	service(Time, () => ({ queries: { now: () => { throw new Error('middleware responds'); } } })),
]);
`;

const MIDDLEWARE =
	"export default { middleware: (call, next) => call.operation.kind === 'query' ? undefined : next() };";

test('calls fail while a disk is full or the network is cut, and succeed afterwards', async () => {
	await inDirectory({ 'app.ts': NOTES, 'flotilla.config.ts': MIDDLEWARE }, async (directory) => {
		await using up = new RunningCommand({ directory }, 'up', '--port', '0');
		const url = await up.url();
		const drill = async (...args: readonly string[]): Promise<void> => {
			const options = ['--rate', '10', '--before', '2s', '--for', '3s', '--json'];
			const { stdout, stderr } = await flotilla(directory, 'drill', ...args, ...options);
			assert.notEqual(stdout, '', stderr);
			const [before, during, after] = (JSON.parse(stdout) as Outcome).phases;
			assert.equal(before?.failed, 0, stdout);
			assert.ok(during && during.failed > 0, stdout);
			assert.ok(after && after.failed < after.requests, stdout);
		};
		await Promise.all([
			drill('full-disk', 'notes', 'notes.write'),
			drill('cut', 'time', 'time.now'),
			holdStarts(
				directory,
				up.says('stderr', /^notes-1 .* the process ends, because its disk failed/m),
				() => fetch(`${url}/v1/notes`, { method: 'POST' }),
			),
		]);
		assert.equal(await up.stop('SIGTERM'), 0);
	});
});
