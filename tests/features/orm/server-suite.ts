import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { EmptyDatabase } from './empty-database.ts';
import { killUnderLoad } from './kill-under-load.ts';
import { librarySuite } from './library-suite.ts';
import type { RunningBookshop } from './running-bookshop.ts';
import type { Library, Shelf } from './shelf.ts';

export interface ServerSuiteParts {
	readonly shop: RunningBookshop;
	readonly database: EmptyDatabase;
	/** The URL of a module that exports `library`. */
	readonly module: string;
}

/** Runs what every library must do on PostgreSQL, as subtests. */
export async function serverSuite(t: TestContext, parts: ServerSuiteParts): Promise<void> {
	const { shop, database, module } = parts;
	const { library }: { library: Library } = await import(module);
	await librarySuite(t, shop, library);

	await t.test(
		'a transaction runs again after a conflict, even if it has caught the error',
		async () => {
			// The server reports a conflict for two of three updates. A sequence survives rollbacks.
			await database.outside.query(`
			create sequence updates;
			create function conflict() returns trigger language plpgsql as $$ begin
				if nextval('public.updates') % 3 > 0 then raise serialization_failure; end if;
				return new;
			end $$;
			create trigger conflict before update on authors for each row when (new.id = 'contested') execute function conflict();
			insert into authors values ('contested', 'Leslie')`);
			const count = async (shelf: Shelf) => await shelf.count('contested', 'sold');
			await shop.tx((t) => count(library.shelf(t)));
			await shop.tx((t) =>
				library
					.shelf(t)
					.transaction(count)
					.catch(() => {}),
			);
			const { rows } = await database.outside.query(
				`select sold from authors where id = 'contested'`,
			);
			assert.deepEqual(rows, [{ sold: 2 }]);
		},
	);

	await t.test('the caller learns that a lost connection had no effect', async () => {
		await database.outside.query(`
			create function quit() returns trigger language plpgsql as $$ begin
				perform pg_terminate_backend(pg_backend_pid()), pg_sleep(10);
			end $$;
			create trigger quit before insert on authors for each row when (new.id = 'fatal') execute function quit()`);
		const lost = shop.tx(async (t) => {
			await library.shelf(t).addAuthor('fatal', 'Ada');
			await library.shelf(t).nameOf('fatal');
		});
		await assert.rejects(lost, { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' });
	});

	await t.test('kill -9 under load loses and doubles nothing', () => killUnderLoad(module));
}
