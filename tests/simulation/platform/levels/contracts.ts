import { contract } from 'flotilla';
import { z } from 'zod';

/** The last text on a page, and how many it has had. */
export const Page = z.object({ text: z.string(), version: z.int() });
const Text = z.object({ text: z.string() });
const Book = z.object({ book: z.enum(['questions', 'replies']) });

const book = {
	version: 1,
	queries: { read: { output: Page } },
	commands: { write: { input: Text, output: Page } },
} as const;

/** Two services, each with one page in its database. */
export const Questions = contract('questions', book);
export const Replies = contract('replies', book);

/** Stands between the clients and the books, so that sessions pass through two services. */
export const Desk = contract('desk', {
	version: 1,
	queries: { read: { input: Book, output: Page } },
	commands: { write: { input: Book.extend(Text.shape), output: Page, idempotent: true } },
});
