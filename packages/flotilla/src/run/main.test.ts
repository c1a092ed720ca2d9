import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { ProcessControl } from '../node/process.ts';
import { runCli } from './main.ts';

/** A fake process that records all calls. */
function imaginedProcess(): { control: ProcessControl; log: string[]; stop: () => void } {
	const log: string[] = [];
	let stop = (): void => {};
	const control: ProcessControl = {
		arguments: ['--port', '1'],
		environment: {},
		id: 1,
		busyMs: 0,
		print: (text) => log.push(text),
		printError: (text) => log.push(`error: ${text}`),
		onStop: (callback) => {
			stop = callback;
		},
		exit: (code) => log.push(`exit ${code}`),
	};
	return { control, log, stop: () => stop() };
}

test('a process that is asked to stop closes its app and exits with 0', async () => {
	const { control, log, stop } = imaginedProcess();
	const ended = runCli(control, async (process) => {
		process.print(`started with ${process.arguments.join(' ')}`);
		return { [Symbol.asyncDispose]: async () => void log.push('closed') };
	});
	await Promise.resolve();
	assert.deepEqual(log, ['started with --port 1']);
	stop();
	await ended;
	assert.deepEqual(log, ['started with --port 1', 'closed', 'exit 0']);
});

test('a process that is asked to stop during its start closes its app', async () => {
	const { control, log, stop } = imaginedProcess();
	await runCli(control, async () => {
		stop();
		return { [Symbol.asyncDispose]: async () => void log.push('closed') };
	});
	assert.deepEqual(log, ['closed', 'exit 0']);
});

test('a script with nothing to close exits with 0', async () => {
	const { control, log } = imaginedProcess();
	await runCli(control, async () => undefined);
	assert.deepEqual(log, ['exit 0']);
});

test('an error of the platform is one line, a bug comes with its stack; both exit with 1', async () => {
	const platform = imaginedProcess();
	await runCli(platform.control, async () => {
		throw new FlotillaError('FLOTILLA_CONFIGURATION', 'The argument --prot is unknown.');
	});
	assert.deepEqual(platform.log, [
		'error: FLOTILLA_CONFIGURATION: The argument --prot is unknown. Fix the configuration and restart.',
		'exit 1',
	]);

	const bug = imaginedProcess();
	await runCli(bug.control, async () => {
		throw new Error('oops');
	});
	assert.match(bug.log[0] ?? '', /^error: Error: oops\n\s+at .*main\.test\.ts/);
	assert.equal(bug.log[1], 'exit 1');
});

test('a failure to close is reported like any other', async () => {
	const { control, log, stop } = imaginedProcess();
	const ended = runCli(control, async () => ({
		[Symbol.asyncDispose]: async () => {
			throw new FlotillaError('FLOTILLA_DISK_FAILED', 'The disk is gone.');
		},
	}));
	stop();
	await ended;
	assert.match(log[0] ?? '', /^error: FLOTILLA_DISK_FAILED: The disk is gone\./);
	assert.equal(log[1], 'exit 1');
});

test('a start that does not end is aborted a while after the process is asked to stop', async () => {
	const { control, log, stop } = imaginedProcess();
	const clock = new ManualClock();
	const ended = runCli(control, () => new Promise<undefined>(() => {}), clock);
	stop();
	await Promise.resolve();
	clock.advance(4_999);
	assert.deepEqual(log, []);
	clock.advance(1);
	await ended;
	assert.match(log[0] ?? '', /^error: The process was asked to stop during its start/);
	assert.equal(log[1], 'exit 1');
});

test('a process without an open handle keeps running until it is asked to stop', async () => {
	const { control, log, stop } = imaginedProcess();
	const clock = new ManualClock();
	const worker = { [Symbol.asyncDispose]: async () => void log.push('closed') };
	const ended = runCli(control, async () => worker, clock);
	await new Promise(setImmediate);
	assert.equal(clock.keptAlive, true);
	clock.advance(3_000_000_000);
	assert.equal(clock.keptAlive, true, 'also after the longest timer');
	stop();
	await ended;
	assert.deepEqual([log, clock.timers], [['closed', 'exit 0'], 0]);
});
