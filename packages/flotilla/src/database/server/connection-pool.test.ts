import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { defaultLimits } from '../../limits.ts';
import { ConnectionPool } from './connection-pool.ts';
import type { ServerConnection } from './server-connection.ts';

const CONNECTIONS_MAX = 3;

const unused = (): Promise<never> => Promise.reject(new Error('A pool sends nothing.'));

/** A server that responds when a test says so, and the transactions that use its connections. */
class World {
	readonly opening: PromiseWithResolvers<ServerConnection>[] = [];
	/** How each open connection ends. */
	readonly open = new Map<ServerConnection, () => void>();
	readonly inUse: ServerConnection[] = [];
	waiting = 0;
	readonly pool = new ConnectionPool(
		'sender',
		{ connectionsMax: CONNECTIONS_MAX, queuedMax: defaultLimits.queuedTransactions },
		() => {
			assert.ok(this.opening.length + this.open.size < CONNECTIONS_MAX);
			const opening = Promise.withResolvers<ServerConnection>();
			this.opening.push(opening);
			return opening.promise;
		},
	);

	acquire(): void {
		this.waiting++;
		const end = (): void => void this.waiting--;
		this.pool
			.acquire()
			.then((connection) => {
				assert.ok(!connection.isLost && !this.inUse.includes(connection));
				this.inUse.push(connection);
			})
			.then(end, end);
	}

	release(at: number): void {
		for (const connection of this.inUse.splice(at % CONNECTIONS_MAX, 1)) {
			this.pool.release(connection);
		}
	}

	/** A connection ends, in use or not. */
	lose(at: number): void {
		[...this.open.values()][at % CONNECTIONS_MAX]?.();
	}

	respond(): void {
		let isLost = false;
		let onLost = (): void => {};
		const lose = (): void => {
			isLost = true;
			this.open.delete(connection);
			onLost();
		};
		const connection: ServerConnection = {
			get isLost() {
				return isLost;
			},
			onLost: (listener) => {
				onLost = listener;
			},
			close: async () => lose(),
			execute: unused,
			takeTurn: unused,
			savepoint: unused,
			releaseSavepoint: unused,
			rollBackToSavepoint: unused,
			lock: unused,
			script: unused,
			commit: unused,
			rollBack: unused,
			listen: unused,
			notify: unused,
			prepare: unused,
			decide: unused,
			prepared: unused,
		};
		const opening = this.opening.shift();
		if (opening === undefined) return;
		this.open.set(connection, lose);
		opening.resolve(connection);
	}

	reject(): void {
		this.opening.shift()?.reject(new Error('The server is unavailable.'));
	}

	crowd(): void {
		const options = { details: { isCrowded: true } };
		const error = new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', 'It has no room.', options);
		this.opening.shift()?.reject(error);
	}
}

test('a pool opens no more connections than allowed, serves every transaction, and leaves none open', async () => {
	const actions = fc.constantFrom(
		'acquire',
		'acquire',
		'release',
		'lose',
		'respond',
		'reject',
		'crowd',
	);
	await fc.assert(
		fc.property(fc.array(fc.tuple(actions, fc.nat(9)), { maxLength: 50 }), async (steps) => {
			const world = new World();
			for (const [action, at] of steps) {
				world[action](at);
				await turn();
			}
			for (let rounds = 0; world.waiting + world.inUse.length > 0; rounds++) {
				assert.ok(rounds < 200, `${world.waiting} transactions wait forever`);
				world.respond();
				world.release(0);
				await turn();
			}
			const closed = world.pool.close();
			while (world.opening.length > 0) world.respond();
			await closed;
			assert.equal(world.open.size, 0);
		}),
	);
});

test('while the server has no room, transactions take turns on the open connections, or fail without one', async () => {
	const world = new World();
	const step = async (action: 'acquire' | 'respond' | 'crowd' | 'lose' | 'release') => {
		world[action](0);
		await turn();
		return [world.waiting, world.inUse.length, world.opening.length];
	};
	for (const action of ['acquire', 'respond', 'acquire'] as const) await step(action);
	assert.deepEqual(await step('crowd'), [1, 1, 0]);
	assert.deepEqual(await step('release'), [0, 1, 0]);
	for (const action of ['acquire', 'crowd', 'lose', 'release'] as const) await step(action);
	assert.deepEqual(await step('crowd'), [0, 0, 0]);
});

test('a transaction is rejected when too many wait', async () => {
	const world = new World();
	for (let count = 0; count < defaultLimits.queuedTransactions; count++) world.acquire();
	await turn();
	assert.equal(world.waiting, defaultLimits.queuedTransactions);
	await assert.rejects(world.pool.acquire(), { code: 'FLOTILLA_OVERLOADED', effect: 'none' });
});
