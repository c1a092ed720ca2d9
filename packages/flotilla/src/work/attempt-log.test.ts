import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { migrate } from '../database/migrations/migrate.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Database } from '../host/database.ts';
import { nodeHost } from '../node/node-host.ts';
import { AttemptLog } from './attempt-log.ts';
import { attemptsMigration } from './attempt-store.ts';
import { Quarantine } from './quarantine.ts';

/**
 * A database on which processes start one after another. A process that is not closed has crashed.
 *
 * @param kind A server has the clock that counts.
 */
async function open(opened: AsyncDisposableStack, kind: Database['kind'] = 'embedded') {
	const host = nodeHost();
	const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'attempts-')));
	const real = await host.databases.open('worker', { directory });
	opened.defer(() => real.close());
	await migrate(real, { platform: [attemptsMigration], service: [] }, host);
	const counts = { transactions: 0 };
	const outage = { isOn: false, losesResponses: false, beforeResponse: () => {} };
	const transaction: Database['transaction'] = async (work, isolation) => {
		counts.transactions++;
		if (outage.isOn) return Promise.reject(new Error('The database is down.'));
		const result = await real.transaction(work, isolation);
		outage.beforeResponse();
		if (outage.losesResponses) throw new FlotillaError('FLOTILLA_COMMIT_UNKNOWN', 'No response.');
		return result;
	};
	const start = () => {
		const clock = new ManualClock();
		const log = new AttemptLog({
			database: { transaction, kind, dialect: real.dialect },
			host: { clock, random: host.random },
			quarantine: new Quarantine(clock),
			maxCrashes: 3,
		});
		return { log, clock };
	};
	return { start, counts, outage };
}

/** Starts an attempt that never ends, and resolves when it runs. */
function hang(log: AttemptLog, work: string): Promise<void> {
	return new Promise((running, reject) => {
		log.run(work, () => new Promise(() => running())).catch(reject);
	});
}

const crashed = (crashes: number, isFinal = false) => ({
	code: 'FLOTILLA_WORK_CRASHED',
	details: { crashes, isFinal },
});

test('attempts that start together share a transaction, and so do their ends', async () => {
	await using opened = new AsyncDisposableStack();
	const { start, counts } = await open(opened);
	const { log } = start();
	await Promise.all(
		Array.from({ length: 500 }, (_, index) => log.run(`job ${index}`, async () => {})),
	);
	await log.close();
	assert.equal(counts.transactions, 2);
});

test('a crash counts against the work in flight, and not against work that had ended', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const first = start().log;
	await first.run('ended', async () => {});
	await hang(first, 'in flight');
	const second = start().log;
	await hang(second, 'ended');
	await assert.rejects(hang(second, 'in flight'), crashed(1));
});

test('a crash just after a failure counts against work that is retried here, and a later one does not', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const { log, clock } = start();
	const fail = (work: string) =>
		assert.rejects(
			log.run(work, () => Promise.reject(new Error('a bug')), { isRetriedHere: true }),
			/a bug/,
		);
	await fail('earlier');
	clock.advance(1_000);
	await fail('just now');
	await log.run('healthy', async () => {});
	const second = start().log;
	await hang(second, 'earlier');
	await assert.rejects(hang(second, 'just now'), crashed(1));
});

test('an attempt of a process that is still running is waited for, and is no crash', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const [first, second] = [start().log, start().log];
	await hang(first, 'event');
	const options = { isRunning: (worker: string) => worker === first.worker };
	await assert.rejects(
		second.run('event', async () => {}, options),
		{ details: { notStarted: true } },
	);
	await assert.rejects(hang(second, 'event'), crashed(1));
});

test('an attempt whose record was committed unnoticed neither blocks another instance nor counts as a crash', async () => {
	await using opened = new AsyncDisposableStack();
	const { start, outage } = await open(opened);
	const first = start().log;
	await hang(first, 'running');
	outage.losesResponses = true;
	for (const work of ['event', 'job', 'running'])
		await assert.rejects(hang(first, work), { code: 'FLOTILLA_UNAVAILABLE' });
	outage.losesResponses = false;
	await first.run('other', async () => {});
	const second = start().log;
	await second.run('event', async () => {}, { isRunning: () => true });
	await second.run('job', async () => {});
	await assert.rejects(hang(second, 'running'), crashed(1));
});

test('the record of a running process is waited for only a minute, and never counts as a crash', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	await hang(start().log, 'event');
	const { log, clock } = start();
	const attempt = () => log.run('event', async () => 'ran', { isRunning: () => true });
	clock.advance(59_000);
	await assert.rejects(attempt(), { details: { notStarted: true } });
	clock.advance(1_000);
	assert.equal(await attempt(), 'ran');
});

test('a process whose clock is far ahead still waits for the attempt of another', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened, 'server');
	await hang(start().log, 'event');
	const { log, clock } = start();
	clock.advance(3_600_000);
	await assert.rejects(
		log.run('event', async () => {}, { isRunning: () => true }),
		{ details: { notStarted: true } },
	);
});

test('a late end keeps the crashes that others have counted since', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const slow = start().log;
	await hang(slow, 'job');
	const next = start().log;
	await assert.rejects(hang(next, 'job'), crashed(1));
	await hang(next, 'job');
	const last = start().log;
	await assert.rejects(hang(last, 'job'), crashed(2));
	await slow.close();
	await hang(last, 'job');
	await assert.rejects(hang(start().log, 'job'), crashed(3, true));
});

test('an end that is not written yet does not reset the crashes that others have counted', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const [slow, next] = [start().log, start().log];
	await slow.run('event', async () => {});
	await assert.rejects(hang(next, 'event'), crashed(1));
	await hang(slow, 'event');
	await assert.rejects(hang(next, 'event'), crashed(2));
});

for (const earlierCrashes of [0, 1]) {
	test(`a late end keeps the record of the process that has taken over, after ${earlierCrashes} crashes`, async () => {
		await using opened = new AsyncDisposableStack();
		const { start } = await open(opened);
		const [slow, next] = [start(), start()];
		if (earlierCrashes > 0) {
			await hang(start().log, 'job');
			await assert.rejects(hang(slow.log, 'job'), crashed(1));
		}
		await hang(slow.log, 'job');
		await assert.rejects(hang(next.log, 'job'), crashed(earlierCrashes + 1));
		await hang(next.log, 'job');
		await slow.log.close();
		await assert.rejects(hang(start().log, 'job'), crashed(earlierCrashes + 2, earlierCrashes > 0));
	});
}

test('an end that is not written yet does not hide the attempt of another process', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const [slow, next] = [start().log, start().log];
	await slow.run('event', async () => {});
	await assert.rejects(hang(next, 'event'), crashed(1));
	await hang(next, 'event');
	await assert.rejects(
		slow.run('event', async () => {}, { isRunning: () => true }),
		{ details: { notStarted: true } },
	);
});

test('a shutdown is not a crash', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const first = start().log;
	await hang(first, 'slow');
	await first.close();
	await hang(start().log, 'slow');
});

test('suspects run one at a time, but a slow one does not block the others forever', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const first = start().log;
	await Promise.all([hang(first, 'a'), hang(first, 'b')]);
	const { log, clock } = start();
	for (const work of ['a', 'b']) await assert.rejects(hang(log, work), crashed(1));
	await hang(log, 'a');
	let isRunning = false;
	const next = hang(log, 'b').then(() => {
		isRunning = true;
	});
	await log.run('healthy', async () => {});
	await log.run('healthy', async () => {});
	assert.equal(isRunning, false);
	clock.advance(1_000);
	await next;
});

test('lost connections count as crashes; an outage keeps the count, and any other error resets it', async () => {
	await using opened = new AsyncDisposableStack();
	const { log } = (await open(opened)).start();
	const fail = (error: Error) =>
		log.run('remote', () => Promise.reject(error), { request: 'event' });
	const lost = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'Lost.', {
		details: { interrupted: 'event' },
	});
	await assert.rejects(fail(lost), crashed(1));
	await assert.rejects(fail(new Error('a bug')), /a bug/);
	await assert.rejects(fail(lost), crashed(1));
	await assert.rejects(fail(new FlotillaError('FLOTILLA_UNAVAILABLE', 'Down.')), /Down/);
	await assert.rejects(fail(lost), crashed(2));
	await assert.rejects(fail(lost), crashed(3, true));
	// An operator's retry gets one more chance.
	await assert.rejects(fail(lost), crashed(3, true));
});

test('a lost connection of a call that the work makes is not a crash of the work', async () => {
	await using opened = new AsyncDisposableStack();
	const { log } = (await open(opened)).start();
	const details = { interrupted: 'mailer@1.send' };
	const lost = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'Lost.', { details });
	for (const options of [{ request: 'event' }, {}]) {
		await assert.rejects(
			log.run('caller', () => Promise.reject(lost), options),
			lost,
		);
	}
	await log.close();
});

test('another instance takes over failed and abandoned work without counting a crash', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const first = start().log;
	await hang(first, 'abandoned');
	await first.abandon();
	await assert.rejects(first.run('failed', () => Promise.reject(new Error('a bug'))));
	const second = start().log;
	await Promise.all([hang(second, 'failed'), hang(second, 'abandoned')]);
});

test('an attempt that cannot be recorded does not start, and ends are written after the outage', async () => {
	await using opened = new AsyncDisposableStack();
	const { start, outage } = await open(opened);
	const { log, clock } = start();
	await log.run('ended', async () => {});
	outage.isOn = true;
	await assert.rejects(hang(log, 'next'), { details: { notStarted: true } });
	outage.isOn = false;
	clock.advance(1_000);
	await hang(start().log, 'ended');
});

test('work that one more crash would fail runs alone, even if it is slow', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await open(opened);
	const { log, clock } = start();
	const details = { interrupted: 'event' };
	const lost = new FlotillaError('FLOTILLA_CONNECTION_LOST', 'Lost.', { details });
	for (const work of ['a', 'a', 'b']) {
		await assert.rejects(log.run(work, () => Promise.reject(lost), { request: 'event' }));
	}
	await hang(log, 'a');
	let isRunning = false;
	const next = hang(log, 'b').then(() => {
		isRunning = true;
	});
	clock.advance(60_000);
	await log.run('healthy', async () => {});
	await log.run('healthy', async () => {});
	assert.equal(isRunning, false);
	clock.advance(3_600_000);
	await next;
});

test('a failed attempt that stops lingering while its retry is recorded does not erase that record', async () => {
	await using opened = new AsyncDisposableStack();
	const { start, outage } = await open(opened);
	const { log, clock } = start();
	const fail = () => Promise.reject(new Error('a bug'));
	await assert.rejects(log.run('event', fail, { isRetriedHere: true }));
	outage.beforeResponse = () => clock.advance(1_000);
	await hang(log, 'event');
	outage.beforeResponse = () => {};
	await log.run('writes the ends', async () => {});
	await assert.rejects(hang(start().log, 'event'), crashed(1));
});
