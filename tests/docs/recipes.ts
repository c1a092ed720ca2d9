import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { mock } from 'node:test';
import { type App, app, type Principal, type Service } from 'flotilla';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import { importFence } from './testing-pages.ts';

/** Calls an operation, such as `notes.get`. Consecutive calls go to different instances. */
type Call = <T>(operation: string, input?: unknown, principal?: Principal) => Promise<T>;

/** A claim about the code that a page prints. */
interface Recipe {
	readonly claim: string;
	readonly page: string;
	/** The fence that exports the app, or its one service under that service's name. */
	readonly file: string;
	readonly services: readonly string[];
	/** Its instances then need a transport. */
	readonly hasCrdts?: true;
	readonly check: (call: Call) => Promise<void>;
}

const CALLERS = 16;

const ada: Principal = { subject: 'ada', issuer: 'login', scopes: ['user'] };

/** Runs the callers concurrently, and counts their outcomes: `ok`, or the code of an error. */
async function race(work: (caller: number) => Promise<unknown>): Promise<Record<string, number>> {
	const outcomes = await Promise.allSettled(Array.from({ length: CALLERS }, (_, n) => work(n)));
	const counts: Record<string, number> = {};
	for (const outcome of outcomes) {
		const code = outcome.status === 'fulfilled' ? 'ok' : (outcome.reason.code ?? outcome.reason);
		counts[code] = (counts[code] ?? 0) + 1;
	}
	return counts;
}

export const recipes: readonly Recipe[] = [
	{
		claim: 'concurrent sagas hold different seats, and the declined ones release theirs',
		page: 'build/sagas',
		file: 'trips.ts',
		services: ['trips', 'seats', 'purses'],
		async check(call) {
			const booked: { seat: number }[] = [];
			const outcomes = await race(async (caller) => {
				booked.push(await call('trips.book', { amount: caller % 4 === 0 ? 900 : 80 }));
			});
			assert.deepEqual(outcomes, { ok: 12, declined: 4 });
			booked.sort((left, right) => left.seat - right.seat);
			assert.deepEqual(await call('seats.held'), booked);
		},
	},
	{
		claim: 'a note can be written again',
		page: 'build/authentication',
		file: 'notes.ts',
		services: ['notes'],
		async check(call) {
			const write = () => call('notes.write', { id: 'a', text: 'Rain.' }, ada);
			assert.deepEqual(await race(write), { ok: CALLERS });
		},
	},
	{
		claim: 'each voucher is redeemed once, and the positions have no gaps',
		page: 'build/adopt',
		file: 'vouchers.ts',
		services: ['vouchers'],
		async check(call) {
			const redeem = (n: number) => call('vouchers.redeem', { code: `${n >> 1}`, order: `${n}` });
			assert.deepEqual(await race(redeem), { ok: 8, used: 8 });
			const { changes } = await call<{ changes: { position: number }[] }>('vouchers.redeemed', {});
			assert.deepEqual(
				changes.map(({ position }) => position),
				[1, 2, 3, 4, 5, 6, 7, 8],
			);
		},
	},
	{
		claim: 'a row that the export would skip is rejected',
		page: 'build/files',
		file: 'sales.ts',
		services: ['sales'],
		async check(call) {
			const sales = [{ id: '', customer: 'ada', amountMinor: 1 }];
			await assert.rejects(call('sales.add', { sales }), { code: 'FLOTILLA_INPUT_INVALID' });
		},
	},
	{
		claim: 'a missing price fails the import instead of becoming 0',
		page: 'build/files',
		file: 'prices.ts',
		services: ['prices'],
		async check(call) {
			let csv = 'tea,250\r\nmug,900\r\n';
			const supplier = mock.method(globalThis, 'fetch', async () => new Response(csv));
			try {
				await call('prices.fetchAll');
				csv = 'tea,\r\nmug,900\r\n';
				await assert.rejects(call('prices.fetchAll'), { code: 'FLOTILLA_HANDLER_FAILED' });
			} finally {
				supplier.mock.restore();
			}
		},
	},
	{
		claim: 'an id is published once, and the cursor reaches every article',
		page: 'build/lists',
		file: 'news.ts',
		services: ['news'],
		async check(call) {
			const ids = ['a', 'B', '_', '-', 'a-b', 'ab', 'A', '0'];
			const publish = (n: number) =>
				call('news.publish', { id: ids[n % 8], title: '', createdAtMs: (n % 2) - 1 });
			assert.deepEqual(await race(publish), { ok: 8, taken: 8 });
			const listed: string[] = [];
			let cursor: string | undefined;
			do {
				const page: { items: { id: string }[]; nextCursor?: string } = await call('news.list', {
					limit: 3,
					cursor,
				});
				listed.push(...page.items.map(({ id }) => id));
				cursor = page.nextCursor;
			} while (cursor !== undefined);
			assert.deepEqual(listed.toSorted(), ids.toSorted());
		},
	},
	{
		claim: 'the same subject from another issuer is another owner',
		page: 'build/authentication',
		file: 'notes.ts',
		services: ['notes'],
		async check(call) {
			const outcomes = await race(async (caller) => {
				const principal = { ...ada, issuer: `issuer-${caller}` };
				const note = { id: 'a', text: `${caller}` };
				await call('notes.write', note, principal);
				assert.deepEqual(await call('notes.get', { id: 'a' }, principal), note);
			});
			assert.deepEqual(outcomes, { ok: CALLERS });
			await assert.rejects(call('notes.get', { id: 'a' }, ada), { code: 'notFound' });
		},
	},
	{
		claim: 'a title can be published again',
		page: 'optional/crdts',
		file: 'blog.ts',
		services: ['blog'],
		hasCrdts: true,
		async check(call) {
			assert.deepEqual(await race(() => call('blog.publish', { title: 'Hi' })), { ok: CALLERS });
		},
	},
];

/** Runs the code of a recipe's page in one instance for each of the options, and checks its claim. */
export async function checkRecipe(
	{ page, file, services, check }: Recipe,
	instances: readonly Pick<RunOptions, 'databases' | 'limits' | 'transport'>[],
): Promise<void> {
	const exported = await importFence<{ default?: App } & Record<string, Service>>(page, file);
	const printed =
		exported.default ??
		app(
			'recipe',
			services.flatMap((name) => exported[name] ?? []),
		);
	await using stack = new AsyncDisposableStack();
	const fleets: Fleet[] = [];
	for (const options of instances) {
		const { path } = stack.use(await mkdtempDisposable(join(tmpdir(), 'recipe-')));
		fleets.push(stack.use(await run(printed, { ...options, dataDir: path, logLevel: 'error' })));
	}
	let calls = 0;
	await check((address, input, principal) => {
		const [name, operation = ''] = address.split('.');
		const service = printed.services.find(({ contract }) => contract.name === name);
		const fleet = fleets[calls++ % fleets.length];
		assert.ok(service && fleet);
		const client = fleet.client(service.contract, principal && { principal });
		// The page's contract is known only at run time, where it validates the input and the output.
		return Reflect.get(client, operation)(input as never) as Promise<never>;
	});
}
