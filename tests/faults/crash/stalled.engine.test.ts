import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, isFlotillaError } from 'flotilla';
import { type Address, run, staticRegistry } from 'flotilla/run';
import { testOnPostgres } from './on-postgres.ts';
import { Counter, counting, moments, type StalledOptions } from './stalled-process.ts';

/** A silent connection is closed after 6 to 8 s, and its calls are retried. A call that ends earlier has not waited for that. */
const CONNECTION_LOST_MS = 6_000;
/** The server ends an idle transaction after 4 s. Another one of the frozen process may get the lock next, and hold it as long. */
const LOCKS_RELEASED_MS = 15_000;
const CALLERS = 64;

type Adder = Client<typeof Counter>;

async function start(opened: AsyncDisposableStack, options: StalledOptions) {
	const child = fork(join(import.meta.dirname, 'stalled-process.ts'), [JSON.stringify(options)]);
	const exited = once(child, 'exit');
	opened.defer(async () => {
		child.kill('SIGKILL');
		await exited;
	});
	const [address] = (await once(child, 'message')) as [Address];
	return { child, address, exited };
}

/** Repeats a command that has waited too long for a lock, or was shed in the meantime, under the same key. */
async function addOnce(counter: Adder, input: Parameters<Adder['add']>[0]) {
	const options = { idempotencyKey: randomUUID(), timeoutMs: LOCKS_RELEASED_MS };
	for (;;) {
		try {
			return await counter.add(input, options);
		} catch (error) {
			const isShed = isFlotillaError(error, 'FLOTILLA_OVERLOADED');
			if (!isShed && !isFlotillaError(error, 'FLOTILLA_DATABASE_CONTENTION')) throw error;
		}
	}
}

/** Wakes the frozen instance, and waits until both instances respond again. */
async function wake(children: readonly ChildProcess[], clients: readonly Adder[]) {
	for (const child of children) child.kill('SIGCONT');
	for (const client of clients) await client.get();
}

testOnPostgres(
	'on PostgreSQL, the commands of a frozen instance go elsewhere, and take effect once when it resumes',
	['counter'],
	async (database, t) => {
		await using opened = new AsyncDisposableStack();
		const directory = await mkdtemp(join(tmpdir(), 'stalled-'));
		opened.defer(() => rm(directory, { recursive: true }));
		const token = randomUUID();
		const instances = await Promise.all(
			['a', 'b'].map((name) => start(opened, { dataDir: join(directory, name), token, database })),
		);
		const callerOf = async (addresses: readonly Address[]) => {
			const transport = { token, registry: staticRegistry({ counter: addresses }) };
			const dataDir = join(directory, randomUUID());
			const options = { dataDir, serve: [], transport, operations: false } as const;
			return opened.use(await run(counting, { ...options, logLevel: 'error' })).client(Counter);
		};
		const addresses = instances.map(({ address }) => address);
		const children = instances.map(({ child }) => child);
		const direct = await Promise.all(addresses.map((address) => callerOf([address])));
		const totals: number[] = [];
		for (const moment of moments) {
			const counter = await callerOf(addresses);
			await counter.get();
			// Only the lock makes the other calls wait. They fill a group, whose transaction is then open.
			const calls = moment === 'with a row lock' ? CALLERS : 1;
			const freeze = { moment, file: join(directory, moment) };
			const beganMs = performance.now();
			const added = Array.from({ length: calls }, (_, index) =>
				addOnce(counter, index === calls >> 1 ? { freeze } : {}),
			);
			totals.push(...(await Promise.all(added)).map(({ total }) => total));
			const tookMs = Math.round(performance.now() - beganMs);
			t.diagnostic(`frozen ${moment}: ${tookMs} ms`);
			assert.ok(existsSync(freeze.file), 'an instance has frozen');
			const boundMs = moment === 'with a row lock' ? LOCKS_RELEASED_MS : CONNECTION_LOST_MS;
			assert.ok(tookMs < boundMs, `frozen ${moment}, the calls took ${tookMs} ms`);
			await wake(children, direct);
		}
		// An instance ends only after all that it has begun, so a second effect would show afterwards.
		for (const { child, exited } of instances) {
			child.disconnect();
			await exited;
		}
		const { address } = await start(opened, { dataDir: join(directory, 'c'), token, database });
		assert.deepEqual(await (await callerOf([address])).get(), { total: totals.length });
		const each = Array.from(totals.keys(), (index) => index + 1);
		assert.deepEqual(
			totals.toSorted((a, b) => a - b),
			each,
		);
	},
	// While a frozen transaction is open, PostgreSQL keeps the predicate locks of all others, and ran out of them for other tests.
	{ isAlone: true },
);
