import type { Administration } from './administer.ts';
import { type Listing, Pager } from './page.ts';

/** Calls the handler of the first service directly, for tests that assemble a feature without a process. */
export async function callHandler<Item>(
	administration: Administration,
	operation: string,
	input: object,
): Promise<readonly Item[]> {
	const handler = administration.handler(operation, administration.services()[0]);
	const result = (await handler(input, new Pager(undefined, 100))) as Listing<Item> | undefined;
	if (result === undefined) return [];
	return result.entries?.map(({ item }) => item) ?? [result as Item];
}
