import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LockClaim, LockPlace, LockQueues, LockTicket } from 'flotilla/engine';

/** Lifetimes that no test outlasts, and that a test waits for. */
const [LONG_MS, SHORT_MS] = [120_000, 3_000];

type Taken = LockPlace & { readonly claim: LockClaim; readonly ticket: LockTicket };

interface Tools {
	/** The name of a lock that no other test uses. */
	readonly name: string;
	/** Aborts at the end of the test. */
	readonly signal: AbortSignal;
	/** Appends a claim, from the two processes in turn. */
	take(fields?: Partial<LockClaim>): Promise<Taken>;
	list: LockQueues['list'];
}

/**
 * Registers the tests that every lock store must pass.
 *
 * @param open Called twice: opens the locks of the same service, as two processes would.
 */
export function lockSuite(store: string, open: () => LockQueues | Promise<LockQueues>): void {
	describe(`locks on ${store}`, { concurrency: true, timeout: LONG_MS }, () => {
		let processes: readonly [LockQueues, LockQueues];
		before(async () => {
			processes = [await open(), await open()];
		});
		after(() => Promise.all(processes.map((one) => one.close())));
		for (const [title, behaviour] of Object.entries(behaviours)) {
			test(title, async ({ signal }) => {
				const name = randomUUID();
				let turns = 0;
				const take = async (fields?: Partial<LockClaim>): Promise<Taken> => {
					const claim = {
						name,
						id: randomUUID(),
						instance: 'a b',
						ttlMs: LONG_MS,
						holds: [],
						...fields,
					};
					const ticket = processes[turns++ % 2 === 0 ? 0 : 1].ticket(claim);
					return { ...(await ticket.take()), claim, ticket };
				};
				// The timers of a store need not keep a process alive.
				using _alive = setInterval(() => {}, LONG_MS);
				await behaviour({ name, signal, take, list: () => processes[0].list() });
			});
		}
	});
}

const behaviours: Readonly<Record<string, (tools: Tools) => Promise<void>>> = {
	async 'tokens grow, also after the lock was free'({ take }) {
		let last = 0;
		for (let round = 0; round < 4; round++) {
			const { token, ahead, ticket } = await take();
			assert.ok(Number.isSafeInteger(token) && token > last);
			assert.equal(ahead, 0);
			last = token;
			await ticket.release();
		}
	},

	async 'racing claims hold the lock one at a time, in the order of their tokens'({
		take,
		signal,
	}) {
		const turns: number[] = [];
		const race = async (): Promise<void> => {
			const { token, ahead, ticket } = await take();
			if (ahead > 0) await ticket.wait(AbortSignal.any([signal]));
			turns.push(token);
			assert.ok(await ticket.renew());
			turns.push(token);
			await ticket.release();
		};
		await Promise.all(Array.from({ length: 20 }, race));
		assert.equal(new Set(turns).size, 20);
		assert.deepEqual(
			turns,
			turns.toSorted((one, other) => one - other),
		);
	},

	async 'a waiter that leaves does not let the next one pass the holder'({ take, signal }) {
		const [holder, leaving, next] = [await take(), await take(), await take()];
		assert.deepEqual([holder.ahead, leaving.ahead, next.ahead], [0, 1, 2]);
		const turn = next.ticket.wait(signal);
		await assert.rejects(leaving.ticket.wait(AbortSignal.timeout(100)));
		await leaving.ticket.release();
		assert.equal(await Promise.race([turn, sleep(1_000, 'waits')]), 'waits');
		await holder.ticket.release();
		await turn;
	},

	async 'a silent holder loses the lock, and can neither renew nor release that of its successor'({
		take,
		signal,
	}) {
		const [late, next] = [await take({ ttlMs: SHORT_MS }), await take()];
		await next.ticket.wait(signal);
		assert.ok(next.token > late.token);
		assert.equal(await late.ticket.renew(), false);
		await late.ticket.release();
		await late.ticket.release();
		assert.ok(await next.ticket.renew());
		assert.equal((await take()).ahead, 1);
	},

	async 'a claim lasts its whole lifetime after a renewal'({ take, signal }) {
		let sentMs = performance.now();
		const [holder, next] = [await take({ ttlMs: SHORT_MS }), await take()];
		const turn = next.ticket.wait(signal);
		await sleep(SHORT_MS / 2);
		const renewedMs = performance.now();
		if (await holder.ticket.renew()) sentMs = renewedMs;
		await turn;
		// A slow machine only lengthens the time. Servers round it.
		assert.ok(performance.now() - sentMs > 0.95 * SHORT_MS);
	},

	async 'claims that never wait replace a dead holder too'({ take, signal }) {
		await take({ ttlMs: SHORT_MS });
		for (let next = await take(); next.ahead > 0; next = await take()) {
			await next.ticket.release();
			await sleep(300, undefined, { signal });
		}
	},

	async 'a waiter that has expired does not get the lock'({ take, list, signal }) {
		const [holder, dead, next] = [await take(), await take({ ttlMs: SHORT_MS }), await take()];
		const wrongTurn = dead.ticket.wait(signal).catch(() => 'never');
		const turn = next.ticket.wait(signal);
		while ((await list()).some(({ id }) => id === dead.claim.id))
			await sleep(300, undefined, { signal });
		await holder.ticket.release();
		await turn;
		assert.equal(await Promise.race([wrongTurn, sleep(500, 'never')]), 'never');
	},

	async 'similar names are different locks, and the list has each claim as it came'({
		name,
		take,
		list,
	}) {
		const ends = ['/a', ' a', '', '/', '%2F', '/..', '!', 'A', 'a', '"\n\\', '🔒'.repeat(110)];
		for (const end of ends) {
			const { claim, token, ahead } = await take({ name: `${name}${end}`, holds: [name] });
			assert.equal(ahead, 0, end);
			assert.deepEqual(
				(await list()).filter(({ id }) => id === claim.id),
				[{ ...claim, token }],
			);
		}
	},
};
