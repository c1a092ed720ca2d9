// Reports each acknowledged sale until it is killed. Arguments: the URL of a database, and that of a module with `library`.
import { runBookshop } from './running-bookshop.ts';
import { authorIds, salesOfEach, sellAll } from './selling.ts';

const [url, module = ''] = process.argv.slice(2);
await using shop = await runBookshop((await import(module)).library, url);
let left = (authorIds.length * salesOfEach) / 3;
await sellAll(shop.client, (bookId) => {
	process.send?.(bookId);
	// A busy parent might kill it too late. Within one more turn, the next statements are on their way.
	if (--left === 0) setImmediate(() => process.kill(process.pid, 'SIGKILL'));
});
