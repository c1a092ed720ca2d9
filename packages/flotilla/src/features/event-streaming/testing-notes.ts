import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { z } from 'zod';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { type Contract, contract } from '../../contract/contract.ts';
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
		const host = {
			...nodeHost(),
			clock: this.clock,
			logs: { write: () => {}, flush: async () => {} },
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
