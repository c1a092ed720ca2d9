import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { type Contract, contract } from '../../contract/contract.ts';
import type { Database, Databases, SqlSession } from '../../host/database.ts';
import type { LogRecord } from '../../host/logs.ts';
import { nodeHost } from '../../node/node-host.ts';
import type { Fleet } from '../../run/fleet.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import type { Environment } from '../../service/environment.ts';
import { type ServiceOptions, service } from '../../service/service.ts';

const Note = z.object({ by: z.string(), text: z.string() });

type Noted = { data: z.ZodObject<{ by: z.ZodString; text: z.ZodString }>; key: 'by' };
type NotesDefinition = {
	version: 1;
	commands: {
		work: { input: z.ZodObject<{ number: z.ZodInt }>; idempotent: true; timeoutMs: number };
	};
	events: { written: Noted; struck: Noted };
};

export const Notes: Contract<'notes', NotesDefinition> = contract('notes', {
	version: 1,
	commands: {
		work: { input: z.object({ number: z.int() }), idempotent: true, timeoutMs: 3_600_000 },
	},
	events: { written: { data: Note, key: 'by' }, struck: { data: Note, key: 'by' } },
});

type NotesEnvironment = Environment<typeof Notes, Record<never, never>>;

/** A service on real files, with a clock that the test turns. It runs the functions of a test as its handlers. */
export class TestedNotes implements AsyncDisposable {
	readonly clock: ManualClock = new ManualClock();
	/** The statements of all transactions and snapshots, with `?` for parameters. */
	readonly statements: string[] = [];
	/** The messages of the log records so far. */
	readonly logged: string[] = [];
	readonly #directory = mkdtempDisposable(join(tmpdir(), 'notes-'));
	readonly #works: (() => Promise<void>)[] = [];
	fleet!: Fleet;
	environment!: NotesEnvironment;

	/** Starts the service, or starts it again on the same data. */
	async start(options: ServiceOptions<Record<never, never>> = {}): Promise<void> {
		await this.fleet?.close();
		const notes = service(Notes, { migrations: [], ...options }, (environment) => {
			this.environment = environment;
			return { commands: { work: ({ number }) => this.#works[number]?.() } };
		});
		const real = nodeHost();
		const open: Databases['open'] = async (...parameters) =>
			recording(await real.databases.open(...parameters), this.statements);
		const host = {
			...real,
			databases: { ...real.databases, open },
			clock: this.clock,
			logs: {
				write: ({ message }: LogRecord) => void this.logged.push(message),
				flush: async () => {},
			},
		};
		this.fleet = await run(app('tested', [notes]), { dataDir: await this.path(), host });
	}

	async path(): Promise<string> {
		return (await this.#directory).path;
	}

	/** Runs a function in a call, and settles like the function. */
	call<T>(work: (environment: NotesEnvironment) => Promise<T>): Promise<T> {
		return new Promise((resolve, reject) => {
			const number = this.#works.push(() => work(this.environment).then(resolve, reject)) - 1;
			this.fleet.client(Notes).work({ number }).catch(reject);
		});
	}

	/** Emits an event for each text in one transaction, and returns its token. */
	async write(texts: readonly string[], by = 'ada'): Promise<string> {
		let token = '';
		await this.call(({ tx }) =>
			tx((t) => {
				for (const text of texts) t.emit.written({ by, text });
				token = t.token();
			}),
		);
		return token;
	}

	/** Stops the service, and copies its database. The result stops it, and puts the copy back. */
	async copy(): Promise<() => Promise<void>> {
		await this.fleet.close();
		const file = join(await this.path(), 'notes.sqlite');
		const content = await readFile(file);
		return async () => {
			await this.fleet.close();
			await writeFile(file, content);
		};
	}

	/** Returns the token that a reader would get at a position of the newest epoch. */
	async tokenAt(position: number): Promise<string> {
		const Epoch = z.object({ number: z.int(), nonce: z.string() });
		const { number, nonce } = await this.call(({ read }) =>
			read(
				(t) =>
					t.one(
						Epoch,
					)`select number, nonce from flotilla_epochs order by after_position desc limit 1`,
			),
		);
		return `notes:${position}.${number}-${nonce}`;
	}

	/** Multiplies all positions by a million, which leaves a gap before each event. */
	spread(): Promise<void> {
		return this.call(({ tx }) =>
			tx(async (t) => void (await t.run`update flotilla_log set position = position * 1000000`)),
		);
	}

	/** Calls an admin operation for the service. */
	async operate(
		operation: string,
		input: object = {},
	): Promise<readonly Record<string, unknown>[]> {
		const { items } = await this.fleet.admin(operation, { input, service: 'notes' });
		return items.map((item) => ({ ...item }));
	}

	/** Turns the clock in steps until a condition holds. */
	async until(stepMs: number, holds: () => Promise<boolean>): Promise<void> {
		while (!(await holds())) this.clock.advance(stepMs);
	}

	async [Symbol.asyncDispose](): Promise<void> {
		await this.fleet?.close();
		await (await this.#directory).remove();
	}
}

function recording(database: Database, statements: string[]): Database {
	const over = (session: SqlSession): SqlSession => ({
		query: (statement) => {
			statements.push(statement.strings.join('?'));
			return session.query(statement);
		},
	});
	for (const kind of ['transaction', 'snapshot'] as const) {
		const begin = database[kind].bind(database);
		database[kind] = (work, isolation) => begin((session) => work(over(session)), isolation);
	}
	return database;
}
