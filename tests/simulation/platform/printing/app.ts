import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, service } from 'flotilla';
import { editionEveryMs, Press, pagesOfBook, printerUrl, type Sheet } from './contracts.ts';

async function send(of: string, number: number, signal: AbortSignal): Promise<void> {
	const body = JSON.stringify({ of, number, machine: hostname() } satisfies Sheet);
	const { ok } = await fetch(printerUrl, { method: 'POST', body, signal });
	if (!ok) throw new Error('the printer is jammed');
}

// A unique column would hide work that is recorded twice.
const sql = `
	create table books (name text not null);
	create table editions (at_ms bigint not null);
`;

const press = service(
	Press,
	{ needs: { press: Press }, migrations: [{ name: '0001-press', sql }] },
	({ tx }) => ({
		commands: {
			order: ({ books }) =>
				tx((t) => {
					for (const book of books) t.enqueue.press.print({ book }, { key: books.join() });
				}),
			print: async ({ book }, { heartbeat, lastProgress, signal }) => {
				for (let page = Number(lastProgress ?? 0) + 1; page <= pagesOfBook; page++) {
					await sleep(1_000, undefined, { signal });
					await send(book, page, signal);
					heartbeat(page);
				}
				await tx((t) => t.run`insert into books (name) values (${book})`);
			},
			publish: async (_, { scheduledAt, signal }) => {
				const atMs = Number(scheduledAt);
				await send('edition', atMs, signal);
				await sleep(editionEveryMs / 2, undefined, { signal });
				await tx((t) => t.run`insert into editions (at_ms) values (${atMs})`);
			},
		},
		schedules: { publish: { everyMs: editionEveryMs, missed: 'all' } },
	}),
);

const printing = app('printing', [press]);
export default printing;
