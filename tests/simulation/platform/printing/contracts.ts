import { contract } from 'flotilla';
import { z } from 'zod';

/** Work that lasts longer than a lease, so that faults strike in the middle of it. */
export const Press = contract('press', {
	version: 1,
	commands: {
		order: { input: z.object({ books: z.array(z.string()) }) },
		/** Prints a page each second. The books of an order are printed one after another. */
		print: { input: z.object({ book: z.string() }) },
		/** Runs once for each period of `editionEveryMs`, and takes half of it. */
		publish: {},
	},
});

export const pagesOfBook = 20;
export const editionEveryMs = 6_000;

/** Gets a `Sheet` for each page of a book, and for each attempt at an edition. */
export const printerUrl = 'https://printer.example';

export interface Sheet {
	/** The name of a book, or `edition`. */
	readonly of: string;
	/** The page of a book, or the time of an edition. */
	readonly number: number;
	readonly machine: string;
}
