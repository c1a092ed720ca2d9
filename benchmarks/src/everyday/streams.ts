import { get } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { together } from '../harness/cost.ts';
import type { Session, SurveyRow } from '../harness/survey.ts';
import { take, valuesIn } from './operations.ts';
import { recordsOf } from './records.ts';
import { assertSame, type RunningStore } from './running-store.ts';

const STREAMS = 1_000;
const OPENED_AT_ONCE = 50;
const CHANGES_A_SECOND = 5;
const PATIENCE_MS = 30_000;
const LOOK_MS = 10;

/** The open streams of one service, one for each of its first items. */
class Streams implements Disposable {
	readonly #store: RunningStore;
	/** The text that each stream has received, and the values that it must have. */
	readonly #streams = new Map<
		number,
		{ text: string; readonly expected: unknown[]; close(): void }
	>();

	constructor(store: RunningStore) {
		this.#store = store;
	}

	async open(count: number): Promise<void> {
		for (let after = 0; after < count; after += OPENED_AT_ONCE) {
			recordsOf((id) => this.#watch(id), Math.min(OPENED_AT_ONCE, count - after), after);
			await this.prove();
		}
	}

	async change(n: number): Promise<void> {
		const id = 1 + (n % this.#streams.size);
		await take(this.#store, id);
		this.#streams.get(id)?.expected.push(this.#store.item(id));
	}

	/** Waits for outstanding values. Each stream must then have sent exactly the states of its item. */
	async prove(): Promise<void> {
		const endMs = performance.now() + PATIENCE_MS;
		for (const [id, stream] of this.#streams) {
			while (valuesIn(stream.text).length < stream.expected.length && performance.now() < endMs)
				await sleep(LOOK_MS);
			assertSame(
				valuesIn(stream.text),
				stream.expected,
				`stream ${id} of ${this.#store.subject} is wrong`,
			);
		}
	}

	[Symbol.dispose](): void {
		for (const stream of this.#streams.values()) stream.close();
	}

	#watch(id: number): void {
		const stream = { text: '', expected: [this.#store.item(id)], close: () => request.destroy() };
		// A stream that ends gets a value that `prove` does not expect.
		const end = () => (stream.text += '\ndata: "ended"\n');
		const request = get(
			{ host: '127.0.0.1', port: this.#store.port, path: `/v1/watch/${id}`, agent: false },
			(response) =>
				response
					.setEncoding('utf8')
					.on('data', (text) => (stream.text += text))
					.on('error', end)
					.on('end', end),
		).on('error', end);
		this.#streams.set(id, stream);
	}
}

/** Opens the streams, and measures seconds without and with changes. */
export async function measureStreams(
	{ wants, record, sized }: Session,
	stores: readonly RunningStore[],
	{
		quietStreams,
		changingStreams,
	}: Readonly<Record<'quietStreams' | 'changingStreams', SurveyRow>>,
): Promise<void> {
	if (!wants(quietStreams) && !wants(changingStreams)) return;
	using opened = new DisposableStack();
	const watched = stores.map((store) => ({ ...store, streams: opened.use(new Streams(store)) }));
	const count = Math.max(sized(STREAMS), CHANGES_A_SECOND);
	await Promise.all(watched.map(({ streams }) => streams.open(count)));
	await sleep(sized(3_000));
	const proven = async <Result>(result: Result): Promise<Result> => {
		for (const { streams } of watched) await streams.prove();
		return result;
	};
	// The time covers one heartbeat of each stream.
	await record(quietStreams, () =>
		together(watched, sized(15), (_, seconds) => sleep(seconds * 1_000)).then(proven),
	);
	await record(changingStreams, () =>
		together(watched, sized(8), async ({ streams }, seconds) => {
			for (let n = 0; n < seconds * CHANGES_A_SECOND; n++) {
				await Promise.all([streams.change(n), sleep(1_000 / CHANGES_A_SECOND)]);
			}
		}).then(proven),
	);
}
