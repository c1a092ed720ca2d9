import assert from 'node:assert/strict';
import { get, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { CAN_SHARE_PORTS } from '@flotilla/server/project';
import { RunningCommand } from '../run/testing-running-command.ts';
import { flotilla, inDirectory } from '../sim/testing-command.ts';
import { PROCESSES } from './testing-processes.ts';

const options = { skip: !CAN_SHARE_PORTS && 'only Linux shares a port', timeout: 120_000 };

/** Returns ten times the id of the process, plus that of the thread. */
const THREADS = `import { threadId } from 'node:worker_threads';
${PROCESSES.replace('process.pid', 'process.pid * 10 + threadId')}`;

/** Calls over new connections until two threads have responded. @returns The number of their processes. */
async function processesOfTwoThreads(url: string): Promise<number> {
	const seen = new Set<number>();
	while (seen.size < 2) {
		const response = await new Promise<IncomingMessage>((resolve, reject) => {
			get(`${url}/v1/ask`, { agent: false }, resolve).on('error', reject);
		});
		assert.equal(response.statusCode, 200);
		seen.add(((await json(response)) as { readonly i: number }).i);
	}
	return new Set([...seen].map((id) => Math.floor(id / 10))).size;
}

test(
	'up runs the configured processes: two gateways on one port, and two workers in a process',
	options,
	() => {
		const config = `export default { processes: {
		front: { serve: [], instances: 2 }, back: { serve: ['who', 'asker'], cpus: 2 } } };`;
		return inDirectory({ 'app.ts': THREADS, 'flotilla.config.ts': config }, async (directory) => {
			await using up = new RunningCommand({ directory }, 'up', '--port', '0');
			await up.says('stdout', /runs in 3 processes: back-1, front-1, front-2$/m);
			assert.equal(await processesOfTwoThreads(await up.url()), 1);
			assert.equal((await flotilla(directory, 'call', 'who.am')).code, 0);
			assert.equal(await up.stop('SIGTERM'), 0);
		});
	},
);

test('the workers of run share the port of the gateway, and stop with their process', options, () =>
	inDirectory({ 'app.ts': THREADS }, async (directory) => {
		await using run = new RunningCommand({ directory }, 'run', '--port', '0', '--cpus', '2');
		assert.equal(await processesOfTwoThreads(await run.url()), 1);
		assert.equal(await run.stop('SIGTERM'), 0);
		assert.doesNotMatch(run.stderr, /does not reach its collector/);
	}),
);

test('a worker that ends takes its process along', options, () =>
	inDirectory(
		{ 'app.ts': THREADS.replace('+ threadId', '+ (threadId && process.exit(7))') },
		async (directory) => {
			await using run = new RunningCommand({ directory }, 'run', '--port', '0', '--cpus', '2');
			await assert.rejects(processesOfTwoThreads(await run.url()));
			assert.equal(await run.ended(), 1);
			assert.match(run.stderr, /worker-2 has ended with 7/);
		},
	),
);

test('two workers on SQLite are rejected', options, () =>
	inDirectory({}, async (directory) => {
		const { stderr } = await flotilla(directory, 'run', '--port', '0', '--cpus', '2');
		assert.match(stderr, /2 instances of counter .* PostgreSQL .* replicated databases/);
	}),
);

test('a process that is too busy to report gets another one beside it', () => {
	const blocks = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)';
	return inDirectory({ 'app.ts': PROCESSES.replace('process.pid', blocks) }, async (directory) => {
		await using up = new RunningCommand(
			{ directory },
			'up',
			'--port',
			'0',
			'--instances',
			'who=1..2',
		);
		fetch(`${await up.url()}/v1/who`).catch(() => {});
		await up.says('stderr', /who scales from 1 to 2/);
	});
});
