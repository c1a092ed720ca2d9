import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { setTimeout as sleep } from 'node:timers/promises';
import { backUp } from '@flotilla/server/backup';
import { adminClient, JobsAdmin, SagasAdmin } from 'flotilla/admin';
import { run } from 'flotilla/run';
import { Loans } from './contracts.ts';
import { library } from './services.ts';

export const encryptionKey = 'the key of the real library';

/** Each has one loan. */
export const readers = [
	{ tenant: 'springfield', subject: 'marge' },
	{ tenant: 'shelbyville', subject: 'luann' },
] as const;

/** The loan without a note. Its reader has long been forgotten by the platform. */
export const oldLoan = { id: '7a0c0c1e-58f4-4c0b-9a53-0d1f2a3b4c5d', card: 'abraham' } as const;

/** Runs the real app until its work waits, and backs it up. @param loans How many more it has from earlier days. */
export async function backUpLibrary(directory: string, loans = 300): Promise<string> {
	const dataDir = join(directory, 'data');
	const app = library({ isBroken: true });
	{
		await using fleet = await run(app, { dataDir, encryptionKey, logLevel: 'error' });
		for (const reader of readers) {
			const principal = { ...reader, issuer: 'library', scopes: ['reader'] };
			await fleet.client(Loans, { principal }).borrow();
		}
		const counts = async () => [
			(await adminClient(JobsAdmin, fleet).list({ state: 'failed' })).items.length,
			(await adminClient(SagasAdmin, fleet).list({ state: 'waiting' })).items.length,
		];
		while ((await counts()).some((count) => count < readers.length)) await sleep(10);
	}
	{
		using database = new DatabaseSync(join(dataDir, 'loans.sqlite'));
		database.exec(`
			with recursive numbers (n) as (select 1 union all select n + 1 from numbers where n < ${loans})
			insert into loans select 'springfield', printf('00000000-0000-4000-8000-%012d', n), 'reader-' || n, 'usual', 0 from numbers;
			insert into loans values ('springfield', '${oldLoan.id}', '${oldLoan.card}', null, 0);
			insert into flotilla_readers (reader, events, position, renewed_at_ms)
			select 'accounts', events, 0, renewed_at_ms from flotilla_readers where reader = 'letters'`);
	}
	const file = join(directory, 'library.snapshot');
	await backUp(app, file, { dataDir });
	return file;
}
