import { contract } from 'flotilla';
import { z } from 'zod';

const Change = z.object({ sku: z.string(), minor: z.int() });

export const Prices = contract('prices', {
	version: 1,
	commands: { change: { input: Change, errors: { negative: Change } } },
	events: { changed: { data: Change, key: 'sku', reach: 'every instance' } },
});

/** Has no database. */
export const Shelves = contract('shelves', { version: 1 });
