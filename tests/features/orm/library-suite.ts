import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { inspect } from 'node:util';
import { type ErrorCode, isDeclaredError, isFlotillaError } from 'flotilla';
import { adminClient, ProjectionsAdmin } from 'flotilla/admin';
import { z } from 'zod';
import { checkBeside, checkInside, type Nest } from './beside-nested.ts';
import { type RunningBookshop, until } from './running-bookshop.ts';
import type { Library, Shelf } from './shelf.ts';

type Behaviour = (shop: RunningBookshop, library: Library) => Promise<void>;

const Counters = z.object({ sold: z.int(), heard: z.int() });
const failure = new Error('on purpose');

/** As with plain SQL, a caller gets `FLOTILLA_HANDLER_FAILED` for the mistakes of a handler. */
const causedBy = (code: ErrorCode) => (error: Error) => isFlotillaError(error.cause, code);

const namesOf = (shop: RunningBookshop, { shelf }: Library, ids: readonly string[]) =>
	shop.read((t) => Promise.all(ids.map((id) => shelf(t).nameOf(id))));

const nestOf =
	({ shelf }: Library): Nest =>
	(t, work) =>
		shelf(t).transaction((inner) => work((id) => inner.addAuthor(id, '')));

const behaviours: Readonly<Record<string, Behaviour>> = {
	'a join keeps columns with equal names apart': async (shop, { shelf }) => {
		await shop.tx(async (t) => {
			await shelf(t).addAuthor('a1', 'Ada');
			await shelf(t).addBook({ id: 'b1', name: 'Notes', authorId: 'a1', price: '1' });
		});
		assert.deepEqual(await shop.read((t) => shelf(t).booksOf('a1')), [
			{ author: { id: 'a1', name: 'Ada' }, book: { id: 'b1', name: 'Notes' } },
		]);
	},

	'a decimal keeps all its digits': async (shop, { shelf }) => {
		const price = '12345678901234567890.123456789012345678';
		await shop.tx(async (t) => {
			await shelf(t).addAuthor('exact', 'Grace');
			await shelf(t).addBook({ id: 'dear', name: 'Dear', authorId: 'exact', price });
		});
		assert.equal(await shop.read((t) => shelf(t).priceOf('dear')), price);
		assert.equal(await shop.read((t) => shelf(t).priceOf('missing')), undefined);
	},

	'the count of a write is right, also after it has been the same for long': async (
		shop,
		{ shelf },
	) => {
		await shop.tx((t) => shelf(t).addAuthor('counted', 'Alan'));
		const ids = Array.from({ length: 150 }, (_, at) => (at === 140 ? 'nobody' : 'counted'));
		const counts = await Promise.all(ids.map((id) => shop.tx((t) => shelf(t).rename(id, 'Al'))));
		assert.deepEqual(
			counts,
			ids.map((id) => (id === 'nobody' ? 0 : 1)),
		);
	},

	'a nested transaction that throws undoes only its own writes': async (shop, library) => {
		const undone = (id: string) => async (inner: Shelf) => {
			await inner.addAuthor(id, 'undone');
			throw failure;
		};
		await shop.tx(async (t) => {
			const outer = library.shelf(t);
			await outer.addAuthor('n1', 'kept');
			await assert.rejects(outer.transaction(undone('n2')), failure);
			await outer.transaction(async (inner) => {
				await inner.addAuthor('n3', 'kept');
				await assert.rejects(inner.transaction(undone('n4')), failure);
				await inner.transaction(async (innermost) => await innermost.addAuthor('n5', 'kept'));
			});
		});
		const names = await namesOf(shop, library, ['n1', 'n2', 'n3', 'n4', 'n5']);
		assert.deepEqual(names, ['kept', undefined, 'kept', undefined, 'kept']);
	},

	'a violated constraint can be caught around a nested transaction': async (shop, library) => {
		await shop.tx(async (t) => {
			const outer = library.shelf(t);
			await outer.addAuthor('c1', 'kept');
			const twice = outer.transaction(async (inner) => {
				await inner.addAuthor('c2', 'undone');
				await inner.addAuthor('c1', 'twice');
			});
			await assert.rejects(twice, library.isDuplicate);
			await outer.addAuthor('c3', 'kept');
		});
		assert.deepEqual(await namesOf(shop, library, ['c1', 'c2', 'c3']), ['kept', undefined, 'kept']);
	},

	"a violated constraint fails the transaction with the platform's error": async (
		shop,
		{ shelf },
	) => {
		await shop.tx((t) => shelf(t).addAuthor('once', 'Ada'));
		const again = async (client: Shelf) => await client.addAuthor('once', 'Ada');
		const expected = causedBy('FLOTILLA_DATABASE_CONSTRAINT');
		await assert.rejects(
			shop.tx((t) => again(shelf(t))),
			expected,
		);
		await assert.rejects(
			shop.tx((t) => shelf(t).transaction(again)),
			expected,
		);
		await assert.rejects(
			shop.tx((t) => again(shelf(t)).catch(() => {})),
			expected,
		);
	},

	'a declared error undoes writes, events and jobs together': async (shop, library) => {
		const { shelf } = library;
		await shop.tx((t) => shelf(t).addAuthor('seller', 'Barbara'));
		const attempt = (id: string, isDeclined: boolean) =>
			shop.tx(async (t, declined) => {
				await shelf(t).count('seller', 'sold');
				t.emit.sold({ authorId: 'seller', bookId: id });
				t.enqueue.bookshop.greet({ id }, { key: 'in order' });
				if (isDeclined) await shelf(t).transaction(() => Promise.reject(declined));
			});
		await assert.rejects(attempt('j1', true), (error) => isDeclaredError(error, 'declined'));
		await attempt('j2', false);
		const counters = () =>
			shop.read((t) => t.one(Counters)`select sold, heard from authors where id = 'seller'`);
		await until(async () => (await namesOf(shop, library, ['j2']))[0] === 'greeted');
		await until(async () => (await counters()).heard > 0);
		assert.deepEqual(await counters(), { sold: 1, heard: 1 });
		assert.deepEqual(await namesOf(shop, library, ['j1']), [undefined]);
		assert.equal(Number(await shop.read((t) => shelf(t).projected('seller'))), 1);
	},

	'a projection is written and read under one name, also after a rebuild': async (
		shop,
		{ shelf },
	) => {
		await shop.tx((t) => shelf(t).addAuthor('popular', 'Edsger'));
		for (const bookId of ['p1', 'p2']) await shop.client.sell({ authorId: 'popular', bookId });
		assert.equal(Number(await shop.read((t) => shelf(t).projected('popular'))), 2);
		const projections = adminClient(ProjectionsAdmin, shop.fleet);
		await projections.rebuild({ projection: 'sales' }, { service: 'bookshop' });
		await until(async () =>
			(await projections.list({})).items.every(({ state }) => state !== 'building'),
		);
		await shop.client.sell({ authorId: 'popular', bookId: 'p3' });
		assert.equal(Number(await shop.read((t) => shelf(t).projected('popular'))), 3);
	},

	'a client that outlives its transaction runs in no other one': async (shop, library) => {
		const [stale, built] = await shop.tx(
			(t) => [library.shelf(t), () => library.shelf(t)] as const,
		);
		const isClosed = (error: Error) => /FLOTILLA_TX_CLOSED/.test(`${error} ${error.cause}`);
		await assert.rejects(async () => await stale.addAuthor('late', 'Late'), isClosed);
		await assert.rejects(built().nameOf('late'), isClosed);
		await assert.rejects(
			stale.transaction(async () => {}),
			isClosed,
		);
		const inOther = shop.tx(async (t) => {
			await Promise.all([library.shelf(t).nameOf('late'), stale.nameOf('late')]);
		});
		await assert.rejects(inOther, causedBy('FLOTILLA_TX_CLOSED'));
		assert.deepEqual(await namesOf(shop, library, ['late']), [undefined]);
	},

	'nothing runs beside a nested transaction, whose rollback would undo it': async (
		shop,
		{ shelf },
	) => {
		await shop.tx((t) =>
			shelf(t).transaction(async () => {
				const isRejected = (error: Error) =>
					/nested transaction was open/.test(`${error} ${error.cause}`);
				await assert.rejects(async () => await shelf(t).addAuthor('beside', 'Ada'), isRejected);
				await assert.rejects(
					shelf(t).transaction(async () => {}),
					isRejected,
				);
			}),
		);
	},

	'nor beside one of the second level, if that has its own client': async (shop, library) => {
		if (!library.hasClientForEachLevel) return;
		const isRejected = (error: Error) => /transaction was open/.test(`${error} ${error.cause}`);
		await shop.tx((t) =>
			library
				.shelf(t)
				.transaction((first) =>
					first.transaction(() =>
						assert.rejects(async () => await first.addAuthor('beside', 'Ada'), isRejected),
					),
				),
		);
	},

	'other work beside a nested transaction is kept or rejected': (shop, library) =>
		checkBeside(shop, library, nestOf(library)),

	'work of `t` inside a nested transaction shares its fate': async (shop, library) => {
		if (!library.isControlled) await checkInside(shop, library, nestOf(library));
	},

	'a write of the first level is not lost in a rollback of the second': async (shop, library) => {
		const running = shop.tx((t) =>
			library.shelf(t).transaction(async (first) => {
				const [begun, written] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
				const second = first.transaction(async (inner) => {
					// In one tick with the other write, because Prisma then sends them together.
					await Promise.all([
						inner.addAuthor('level 2', ''),
						Promise.resolve().then(begun.resolve),
					]);
					await written.promise;
					throw failure;
				});
				const writing = begun.promise
					.then(() => first.addAuthor('level 1', ''))
					.finally(written.resolve);
				await Promise.all([assert.rejects(second, failure), writing]);
			}),
		);
		await assert.rejects(running, (error) =>
			/work beside it|transaction was open/.test(inspect(error, { depth: 5 })),
		);
	},

	'a read cannot write': async (shop, { shelf }) => {
		const writing = shop.read((t) => shelf(t).addAuthor('reader', 'Ada'));
		await assert.rejects(writing, causedBy('FLOTILLA_DATABASE_STATEMENT'));
	},
};

/** Runs what every library must do on every engine, as subtests. */
export async function librarySuite(
	t: TestContext,
	shop: RunningBookshop,
	library: Library,
): Promise<void> {
	for (const [name, behaviour] of Object.entries(behaviours)) {
		await t.test(name, () => behaviour(shop, library));
	}
}
