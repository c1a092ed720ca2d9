// One handler of each kind of durable work. Each fails until a test marks it as fixed.
import { channel } from 'node:diagnostics_channel';
import {
	type App,
	app,
	contract,
	type RetryPolicy,
	type Sql,
	service,
	sql,
	type Writer,
} from 'flotilla';
import { inboundConnector } from 'flotilla/connectors';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

/** Tests subscribe to this channel. Each message is an `Attempt`. */
export const attempted = 'retries.attempted';

export interface Attempt {
	readonly kind: string;
	/** In a transaction: how many attempts of this kind have committed. A run that was rolled back does not count. */
	readonly committed: number | undefined;
	/** A subscriber of the channel sets it to let the attempt succeed. */
	isFixed: boolean;
}

function attempt(kind: string, committed?: number): void {
	const message: Attempt = { kind, committed, isFixed: false };
	channel(attempted).publish(message);
	if (!message.isFixed) throw new Error(`the ${kind} fails on purpose`);
}

const Count = z.object({ count: z.int() });

/** An attempt that leaves a row in `table` if it commits. */
async function attemptIn(t: Writer, table: Sql, kind: string): Promise<void> {
	const { count } = await t.one(Count)`select count(*) as count from ${table}`;
	attempt(kind, count);
	await t.run`insert into ${table} (number) values (${count})`;
}

const columns = 'number bigint primary key';
const migrations = [{ name: '0001-commits', sql: `create table commits (${columns})` }];

const Key = z.object({ key: z.string() });
export const Source = contract('source', {
	version: 1,
	commands: { submit: {} },
	events: { submitted: { data: Key, key: 'key' } },
});
const Worker = contract('worker', { version: 1, commands: { job: {}, saga: {}, schedule: {} } });
const Partner = contract('partner', { version: 1, events: { sent: { data: Key, key: 'key' } } });

const partner = inboundConnector(Partner, {
	topic: 'keys',
	types: { sent: 'sent' },
	decode: ({ body }) => {
		attempt('connector');
		return { type: 'sent', data: { key: new TextDecoder().decode(body) } };
	},
});

export function retriesApp(retry: RetryPolicy): App {
	const source = service(Source, { needs: { worker: Worker }, migrations: [] }, ({ tx }) => ({
		commands: {
			submit: () =>
				tx((t) => {
					t.enqueue.worker.job(undefined, { retry });
					t.enqueue.worker.saga();
					t.emit.submitted({ key: 'a/b' });
				}),
		},
	}));
	const broken = projection('broken', {
		version: 1,
		tables: { commits: { columns } },
		from: { source: Source },
		on: { source: { submitted: (_, { t, tables }) => attemptIn(t, tables.commits, 'projection') } },
		retry,
	});
	const worker = service(
		Worker,
		{ needs: { source: Source }, migrations, projections: [broken] },
		({ saga }) => ({
			commands: {
				job: () => attempt('job'),
				schedule: () => attempt('schedule'),
				saga: () => saga((s) => s.step('fail', () => attempt('step'), { retry })),
			},
			on: {
				source: {
					submitted: { retry, handler: (_, { t }) => attemptIn(t, sql`commits`, 'subscriber') },
				},
			},
			schedules: { schedule: { cron: '1 0 * * *', timeZone: 'UTC', retry } },
		}),
	);
	return app('retries', [source, worker, partner]);
}

const retries: App = retriesApp({
	maxAttempts: 4,
	initialDelayMs: 3_000,
	maxDelayMs: 10_000,
	jitter: 0,
});
export default retries;
