// One handler of each kind that takes a retry policy. Each always fails.
import { channel } from 'node:diagnostics_channel';
import { type App, app, contract, service } from 'flotilla';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

/** The test subscribes to this channel. Each message is the kind of an attempt. */
export const attempted = 'retries.attempted';

const retry = { maxAttempts: 4, initialDelayMs: 3_000, maxDelayMs: 10_000, jitter: 0 };

function fail(kind: string): never {
	channel(attempted).publish(kind);
	throw new Error('fails on purpose');
}

const Key = z.object({ key: z.string() });
export const Source = contract('source', {
	version: 1,
	commands: { submit: {} },
	events: { submitted: { data: Key, key: 'key' } },
});
const Worker = contract('worker', { version: 1, commands: { job: {}, saga: {}, schedule: {} } });

const source = service(Source, { needs: { worker: Worker }, migrations: [] }, ({ tx }) => ({
	commands: {
		submit: () =>
			tx((t) => {
				t.enqueue.worker.job(undefined, { retry });
				t.enqueue.worker.saga();
				t.emit.submitted({ key: 'one' });
			}),
	},
}));

const broken = projection('broken', {
	version: 1,
	tables: {},
	from: { source: Source },
	on: { source: { submitted: () => fail('projection') } },
	retry,
});

const worker = service(
	Worker,
	{ needs: { source: Source }, migrations: [], projections: [broken] },
	({ saga }) => ({
		commands: {
			job: () => fail('job'),
			schedule: () => fail('schedule'),
			saga: () => saga((s) => s.step('fail', () => fail('step'), { retry })),
		},
		on: { source: { submitted: { retry, handler: () => fail('subscriber') } } },
		schedules: { schedule: { cron: '1 0 * * *', timeZone: 'UTC', retry } },
	}),
);

const retries: App = app('retries', [source, worker]);
export default retries;
