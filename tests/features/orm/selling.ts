import type { Client } from 'flotilla';
import type { Bookshop } from './bookshop.ts';

export const authorIds: readonly string[] = Array.from({ length: 16 }, (_, at) => `author${at}`);
export const salesOfEach = 6;

/** Sells books with a caller for each author. Each run makes the same sales, under the same keys. */
export async function sellAll(
	shop: Client<typeof Bookshop>,
	acknowledged?: (bookId: string) => void,
): Promise<void> {
	const sell = async (id: string): Promise<void> => {
		await shop.greet({ id }, { idempotencyKey: id });
		for (let sale = 0; sale < salesOfEach; sale++) {
			const bookId = `${id}-${sale}`;
			await shop.sell({ authorId: id, bookId }, { idempotencyKey: bookId, timeoutMs: 60_000 });
			acknowledged?.(bookId);
		}
	};
	await Promise.all(authorIds.map(sell));
}
