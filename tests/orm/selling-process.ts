// Sells books with 16 callers, and reports each acknowledged sale. Its argument has the options as JSON. A later process
// makes the same sales, under the same keys.
import { postgres } from '@flotilla/postgres';
import { run } from 'flotilla/run';
import { Bookshop, bookshop } from './bookshop.ts';
import { authorIds, type SellingOptions, salesOfEach } from './kill-under-load.ts';
import type { Library } from './shelf.ts';

const { url, dataDir, module } = JSON.parse(process.argv[2] ?? '') as SellingOptions;
const { library }: { library: Library } = await import(module);
const databases = postgres({ url, layout: 'schema' });
const fleet = await run(bookshop(library, 'postgres'), { dataDir, databases, logLevel: 'error' });
const shop = fleet.client(Bookshop);

async function sellAll(id: string): Promise<void> {
	await shop.greet({ id }, { idempotencyKey: id });
	for (let sale = 0; sale < salesOfEach; sale++) {
		const bookId = `${id}-${sale}`;
		await shop.sell({ authorId: id, bookId }, { idempotencyKey: bookId, timeoutMs: 60_000 });
		process.send?.(bookId);
	}
}

// The process keeps delivering events until it is killed.
process.on('disconnect', () => process.exit(1));
await Promise.all(authorIds.map(sellAll));
