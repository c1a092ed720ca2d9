import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { bindKysely } from '@flotilla/orm/kysely';
import { isFlotillaError } from 'flotilla';
import { z } from 'zod';
import type { Steps } from './bookshop.ts';
import { type RunningBookshop, until } from './running-bookshop.ts';
import type { Library } from './shelf.ts';

export type BookshopHandle = Parameters<Steps['run'][number]>[0];
export type AddAuthor = (id: string) => PromiseLike<unknown>;

/** Runs a nested transaction, and passes the way to write inside it. */
export type Nest = (t: BookshopHandle, work: (add: AddAuthor) => Promise<void>) => Promise<unknown>;

const kysely = bindKysely<{ authors: { id: string; name: string } }>();
const failure = new Error('on purpose');

/** Each leaves an author, or for an event a row of the projection. */
const writes: Readonly<Record<string, (t: BookshopHandle, id: string) => unknown>> = {
	run: (t, id) => t.run`insert into authors (id, name) values (${id}, '')`,
	library: (t, id) =>
		kysely(t).withoutPlugins().insertInto('authors').values({ id, name: '' }).execute(),
	savepoint: (t, id) => t.savepoint(() => t.run`insert into authors (id, name) values (${id}, '')`),
	enqueue: (t, id) => t.enqueue.bookshop.greet({ id }, { key: 'in order' }),
	emit: (t, id) => t.emit.sold({ authorId: id, bookId: id }),
};

/** Returns those of the ids whose write has taken effect. */
async function stored(
	shop: RunningBookshop,
	library: Library,
	ids: readonly string[],
): Promise<string[]> {
	const has = (id: string) =>
		shop.read(async (t) => {
			const author = await t.first(
				z.object({ id: z.string() }),
			)`select id from authors where id = ${id}`;
			return author !== undefined || (await library.shelf(t).projected(id)) !== undefined;
		});
	// The jobs run in order.
	const last = randomUUID();
	await shop.tx((t) => writes.enqueue?.(t, last));
	await until(() => has(last));
	const found = await Promise.all(ids.map(has));
	return ids.filter((_, at) => found[at]);
}

/**
 * Starts each kind of write at each step of a nested transaction that commits or rolls back. A command that succeeds must keep
 * the write, and one that fails nothing.
 */
export async function checkBeside(
	shop: RunningBookshop,
	library: Library,
	nest: Nest,
): Promise<void> {
	const all: string[] = [];
	const expected: string[] = [];
	for (const [kind, write] of Object.entries(writes)) {
		for (const moment of ['before', 'at its start', 'in its middle', 'at its end']) {
			for (const fails of [false, true]) {
				const [beside = '', inside = ''] = ['beside', 'inside'].map(
					(one) => `${kind} ${moment} ${fails} ${one} ${randomUUID()}`,
				);
				const running = shop.tx(async (t) => {
					const reached = Promise.withResolvers<void>();
					const pass = (now: string) => (now === moment ? reached.resolve() : undefined);
					const writing =
						moment === 'before' ? write(t, beside) : reached.promise.then(() => write(t, beside));
					const nested = nest(t, async (add) => {
						pass('in its middle');
						await add(inside);
						if (moment === 'in its middle') await writing;
						pass('at its end');
						if (fails) throw failure;
					});
					pass('at its start');
					const caught = nested.catch((error) =>
						error === failure ? undefined : Promise.reject(error),
					);
					await Promise.all([caught, writing]);
				});
				const isKept = await running.then(() => true, rejectUnexpected);
				const mayOverlap = kind === 'savepoint' || kind === 'library';
				assert.ok(isKept || fails || mayOverlap, `${beside}: rejected without a rollback`);
				all.push(beside, inside);
				if (isKept) expected.push(beside, ...(fails ? [] : [inside]));
			}
		}
	}
	assert.deepEqual(await stored(shop, library, all), expected);
}

function rejectUnexpected(error: unknown): false {
	for (let cause = error; cause !== undefined; cause = (cause as Error).cause) {
		if (isFlotillaError(cause, 'FLOTILLA_TX_NESTED')) return false;
		if (/nested transaction was open/.test(String(cause))) return false;
	}
	throw error;
}

/** The function of a nested transaction may use `t` too. Its rollback undoes that work, and rejects what comes later. */
export async function checkInside(
	shop: RunningBookshop,
	library: Library,
	nest: Nest,
): Promise<void> {
	const [kept, undone, late] = [randomUUID(), randomUUID(), randomUUID()];
	const kinds = Object.keys(writes).filter((kind) => kind !== 'library');
	const idsOf = (prefix: string) => kinds.map((kind) => `${prefix} ${kind}`);
	const writeAll = async (t: BookshopHandle, prefix: string) => {
		for (const kind of kinds) await writes[kind]?.(t, `${prefix} ${kind}`);
	};
	await shop.tx(async (t) => {
		await nest(t, () => writeAll(t, kept));
		const ended = Promise.withResolvers<void>();
		let stragglers: Promise<unknown>[] = [];
		const failing = nest(t, async () => {
			await writeAll(t, undone);
			stragglers = kinds.map((kind) =>
				ended.promise.then(() => writes[kind]?.(t, `${late} ${kind}`)),
			);
			throw failure;
		});
		await assert.rejects(failing, failure);
		ended.resolve();
		await Promise.allSettled(stragglers);
	});
	assert.deepEqual(await stored(shop, library, [kept, undone, late].flatMap(idsOf)), idsOf(kept));
}
