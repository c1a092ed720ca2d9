import assert from 'node:assert/strict';
import { type Simulation, selectFaults, simulation, type World } from '@flotilla/simulator';
import { editionEveryMs, Press, pagesOfBook, printerUrl, type Sheet } from './contracts.ts';

const app = import.meta.resolve('./app.ts');
const expectedErrors = ['the printer is jammed'];
const calm = { instances: 2, clients: 1, faults: 'none', forMs: 60_000, expectedErrors } as const;
/** Longer than a lease and the poll that finds it expired. */
const OUTAGE_MS = 9_000;

/** A clock that jumps by an hour would make hundreds of editions due. */
export const stormy: Simulation = simulation(
	'long jobs and schedules take effect once',
	app,
	{
		instances: 2,
		faults: selectFaults('all').filter((name) => name !== 'clock.jump'),
		expectedErrors,
		settleMs: 300_000,
	},
	async (world) => {
		const printer = new Printer(world);
		await world.times(3, async (customer) => {
			await world.sleep(world.random.next() * 10_000);
			await printer.order([`${customer}a`, `${customer}b`]);
		});
	},
);

export const cutOff: Simulation = simulation(
	'an instance that has lost its lease aborts its job',
	app,
	calm,
	async (world) => {
		const printer = new Printer(world);
		await printer.order(['first', 'second']);
		const { machine } = await printer.next(({ of, number }) => of === 'first' && number === 4);
		const cut = world.faults.partition([machine], ['db-press']);
		await world.sleep(OUTAGE_MS);
		cut.rejoin();
		await printer.next(({ of }) => of === 'second');
		const sheets = printer.sheets.filter(({ of }) => of === 'first');
		const { early = [], late = [] } = Object.groupBy(sheets, (sheet) =>
			sheet.machine === machine ? 'early' : 'late',
		);
		assert.ok(early.length < pagesOfBook, 'the former holder has printed on to the end');
		const resumedAt = late[0]?.number ?? 0;
		assert.ok(resumedAt > 1, 'the successor has lost the progress');
		assert.equal(late.length, pagesOfBook - resumedAt + 1, 'the successor was disturbed');
	},
);

export const interrupted: Simulation = simulation(
	'a run of a schedule is repeated after a failure and after a crash',
	app,
	calm,
	async (world) => {
		const printer = new Printer(world);
		const nextEdition = () => printer.next(({ of }) => of === 'edition');
		printer.isJammed = true;
		const first = await nextEdition();
		printer.isJammed = false;
		const second = await nextEdition();
		await world.sleep(world.random.next() * 1_000);
		world.faults.crash(second.machine);
		const third = await nextEdition();
		world.faults.restart(second.machine);
		assert.deepEqual([second.number, third.number], [first.number, first.number]);
	},
);

/** Plays the printer, and checks that every book and every edition is recorded once and in order. */
class Printer {
	readonly sheets: Sheet[] = [];
	isJammed = false;
	readonly #world: World;
	readonly #orders: (readonly string[])[] = [];
	#onSheet: (sheet: Sheet) => void = () => {};

	constructor(world: World) {
		this.#world = world;
		world.double(printerUrl, async (request) => {
			const sheet = (await request.json()) as Sheet;
			const status = this.isJammed ? 503 : 200;
			this.sheets.push(sheet);
			this.#onSheet(sheet);
			return new Response(null, { status });
		});
		world.always('no edition is left out or repeated', 'press', (rows) => {
			const times = rows`select at_ms from editions order by rowid`.map(({ at_ms }) =>
				Number(at_ms),
			);
			const [firstMs = 0] = times;
			assert.deepEqual(
				times,
				times.map((_, index) => firstMs + index * editionEveryMs),
			);
		});
		world.eventually(
			'editions appear',
			() => world.rows('press')`select 1 from editions`.length > 1,
		);
		world.eventually('each book is printed whole, and recorded once', () => this.#checkBooks());
	}

	async order(books: string[]): Promise<void> {
		const world = this.#world;
		await world.retry(() => world.client(Press).order({ books }, { idempotencyKey: books.join() }));
		this.#orders.push(books);
	}

	/** Resolves with the next sheet that matches. One caller may wait at a time. */
	next(matches: (sheet: Sheet) => boolean): Promise<Sheet> {
		return new Promise((resolve) => {
			this.#onSheet = (sheet) => {
				if (matches(sheet)) resolve(sheet);
			};
		});
	}

	#checkBooks(): void {
		const rows = this.#world.rows('press')`select name from books order by rowid`;
		const recorded = rows.map(({ name }) => String(name));
		for (const books of this.#orders) {
			assert.deepEqual(
				recorded.filter((name) => books.includes(name)),
				books,
			);
		}
		for (const book of recorded) {
			const pages = this.sheets.filter(({ of }) => of === book).map(({ number }) => number);
			assert.equal(new Set(pages).size, pagesOfBook, book);
		}
	}
}
