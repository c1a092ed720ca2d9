import { type AdminCallOptions, type AdminPage, describeFailure, pages } from 'flotilla/admin';
import { exitCodes } from '../exit-codes.ts';
import { printRows } from '../terminal/print-rows.ts';
import { printable } from '../terminal/printable.ts';
import { UsageError } from '../usage-error.ts';
import type { TargetArguments } from './operations-port.ts';

/** The options of a command that prints a list. */
export interface ListArguments extends TargetArguments {
	readonly service?: string;
	readonly shard?: number;
	readonly limit?: number;
	readonly cursor?: string;
	readonly all?: boolean;
}

type Text<Item> = (items: readonly Item[]) => string;

/** Prints one page of a list and how to get the next one, or with `--all` every page. */
export async function printList<Item>(
	query: (options: AdminCallOptions) => Promise<AdminPage<Item>>,
	options: ListArguments,
	text: Text<Item>,
): Promise<void> {
	const { service, shard, limit, cursor, all } = options;
	for await (const page of pages(query, { service, shard, limit, cursor })) {
		printPage(page, options, text);
		if (all || !page.hasMore) continue;
		console.error(`There are more. Add --all, or continue with --cursor ${page.cursor}`);
		return;
	}
}

/** Prints the items of a page. If some may be missing, it says so and sets the exit code. */
export function printPage<Item>(
	page: AdminPage<Item>,
	{ json }: TargetArguments,
	text: Text<Item>,
): void {
	// The text for an empty list would claim that there is nothing.
	if (page.items.length > 0 || page.isComplete) printRows(page.items, json, () => text(page.items));
	requireComplete(page);
}

type Coverage = Pick<AdminPage<unknown>, 'failures' | 'isComplete'>;

/** Reports the failures of a page. If they may hide items, it says so and sets the exit code. */
export function requireComplete(page: Coverage): void {
	reportFailures(page);
	if (page.isComplete) return;
	console.error('The result is incomplete.');
	process.exitCode = exitCodes.found;
}

/**
 * Returns the items that a command has named, such as one job.
 *
 * @throws {UsageError} With the message `missing`, if there are none.
 */
export function found<Item>(page: AdminPage<Item>, missing: string): readonly [Item, ...Item[]] {
	reportFailures(page);
	const [first, ...others] = page.items;
	if (first !== undefined) return [first, ...others];
	throw new UsageError(
		page.isComplete ? missing : `${missing} It may be in a process that is unavailable.`,
	);
}

export function reportFailures({ failures }: Coverage): void {
	for (const failure of failures) console.error(`warning: ${printable(describeFailure(failure))}`);
}
