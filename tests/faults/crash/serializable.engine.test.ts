import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkListAppend, type ListAppendOperation, verdictText } from '@flotilla/checkers';
import { type Client, isFlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run, staticRegistry } from 'flotilla/run';
import { ended } from '../../../benchmarks/src/harness/child-process.ts';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { kill } from '../../../benchmarks/src/load/spawn-with-us.ts';
import { failures, Lists, type ListsSettings, listsApp, type Steps } from './lists-process.ts';
import { testOnPostgres } from './on-postgres.ts';
import { SeededRandom } from './seeded-random.ts';

const CALLERS = 16;
const KILLS = 2;
const COMMITS_BETWEEN_KILLS = 120;
/** Transactions choose among this many lists. */
const ACTIVE_LISTS = 8;
/** A new list replaces the oldest one after this many appends, so that lists stay short. */
const APPENDS_PER_LIST = 20;

testOnPostgres(
	'transactions of two instances are strictly serializable while some throw and processes are killed',
	['lists'],
	async (database) => {
		await using directory = await mkdtempDisposable(join(tmpdir(), 'lists-'));
		await using opened = new AsyncDisposableStack();
		const token = randomUUID();
		const ports = await freePorts(2);
		const start = async (port: number): Promise<ChildProcess> => {
			const dataDir = join(directory.path, String(port));
			const settings: ListsSettings = { ...database, dataDir, token, port };
			const file = new URL('./lists-process.ts', import.meta.url);
			// The instances log each deliberate bug.
			const child = opened.adopt(fork(file, [JSON.stringify(settings)], { stdio: 'ignore' }), kill);
			await Promise.race([once(child, 'message'), ended(child)]);
			return child;
		};
		const instances = await Promise.all(ports.map(start));
		const registry = staticRegistry({ lists: ports.map((port) => ({ host: '127.0.0.1', port })) });
		await using fleet = await run(listsApp, {
			dataDir: join(directory.path, 'caller'),
			serve: [],
			operations: false,
			host: { ...nodeHost(), logs: { write: () => {}, flush: () => Promise.resolve() } },
			transport: { token, registry },
		});

		const recorder = new Recorder(fleet.client(Lists));
		let isOver = false;
		const callers = Array.from({ length: CALLERS }, async () => {
			while (!isOver) await recorder.transactRandomly();
		});
		try {
			for (let kills = 0; kills < KILLS; kills++) {
				await recorder.commits(COMMITS_BETWEEN_KILLS);
				const index = kills % ports.length;
				await kill(instances[index] ?? assert.fail());
				instances[index] = await start(ports[index] ?? 0);
			}
			await recorder.commits(COMMITS_BETWEEN_KILLS);
		} finally {
			isOver = true;
			await Promise.all(callers);
		}
		await recorder.readAll();

		const verdict = checkListAppend(recorder.history, { model: 'strict-serializable' });
		assert.equal(verdict.verdict, 'ok', verdictText(verdict));
		assert.deepEqual(recorder.surprises, []);
	},
);

/** Sends transactions, and records their history. */
class Recorder {
	readonly history: ListAppendOperation[] = [];
	/** Transactions that succeeded although they throw, or that failed with the error of another one. */
	readonly surprises: string[] = [];
	readonly #client: Client<typeof Lists>;
	readonly #random = new SeededRandom(1);
	readonly #events = new EventEmitter();
	#appends = 0;

	constructor(client: Client<typeof Lists>) {
		this.#client = client;
	}

	/** Waits for this many further commits. */
	async commits(count: number): Promise<void> {
		const signal = AbortSignal.timeout(60_000);
		for (let seen = 0; seen < count; seen++) await once(this.#events, 'commit', { signal });
	}

	async transactRandomly(): Promise<void> {
		const random = this.#random;
		const steps = Array.from({ length: random.between(1, 4) }, (): Steps[number] => {
			const list = this.#oldestList() + random.between(0, ACTIVE_LISTS - 1);
			return random.next() < 0.5 ? ['r', list, null] : ['append', list, ++this.#appends];
		});
		// The server takes a second to detect a deadlock, so transactions lock their lists in order.
		steps.sort((one, other) => one[1] - other[1]);
		await this.#transact(steps, random.next() < 0.15 ? random.pick(failures) : undefined);
		// An open circuit rejects calls without I/O, which would starve the event loop.
		await new Promise(setImmediate);
	}

	/** Reads every list, which reveals lost appends. */
	async readAll(): Promise<void> {
		const length = this.#oldestList() + ACTIVE_LISTS;
		await this.#transact(Array.from({ length }, (_, list) => ['r', list, null]));
		assert.equal(this.history.at(-1)?.outcome, 'ok');
	}

	#oldestList(): number {
		return Math.floor(this.#appends / APPENDS_PER_LIST);
	}

	async #transact(steps: Steps, failure?: (typeof failures)[number]): Promise<void> {
		const call = { process: randomUUID(), input: steps, calledAt: performance.now() };
		try {
			const { steps: output } = await this.#client.transact({ steps, failure });
			this.history.push({ ...call, output, outcome: 'ok', returnedAt: performance.now() });
			if (failure !== undefined) this.surprises.push(`a ${failure} was ignored`);
			this.#events.emit('commit');
		} catch (error) {
			const isOwnFault = !isFlotillaError(error) || error.code === 'FLOTILLA_HANDLER_FAILED';
			if (isOwnFault && failure === undefined) this.surprises.push(String(error));
			const hasFailed =
				failure !== undefined || (isFlotillaError(error) && error.effect === 'none');
			const returnedAt = hasFailed ? performance.now() : Infinity;
			this.history.push({ ...call, outcome: hasFailed ? 'failed' : 'unknown', returnedAt });
		}
	}
}
