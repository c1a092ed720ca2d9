import { z } from 'zod';

/** The input fields of every list. */
export const paging = Object.freeze({
	limit: z.int().min(1).max(100).default(20).describe('The maximum number of items.'),
	cursor: z
		.string()
		.regex(/^[A-Za-z0-9_-]{1,200}$/)
		.optional()
		.describe('The nextCursor of the previous page; absent for the first page.'),
});

/** A page of a list. */
export function pageOf<Item extends z.ZodType>(item: Item) {
	return z.object({
		items: z.array(item),
		nextCursor: z.string().optional().describe('Absent on the last page.'),
	});
}

/** The declared error for a cursor that did not come from this list. */
export const InvalidCursor = z.object({ cursor: z.string() });
