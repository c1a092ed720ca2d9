import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, type Call, service } from 'flotilla';
import type { z } from 'zod';
import { Desk, probeUrl, Studio, steps, type Task } from './contracts.ts';

type Seen = Pick<Call, 'scheduledAt' | 'principal'>;

async function report(
	phase: 'begin' | 'end',
	name: string,
	{ scheduledAt, principal }: Seen,
): Promise<void> {
	const facts = {
		phase,
		name,
		machine: hostname(),
		forMs: scheduledAt?.getTime(),
		tenant: principal?.tenant,
	};
	await fetch(probeUrl, { method: 'POST', body: JSON.stringify(facts) });
}

/** Work whose name begins with `!` fails. */
async function work({ name, forMs }: z.output<typeof Task>, call: Seen): Promise<void> {
	await report('begin', name, call);
	await sleep(forMs);
	await report('end', name, call);
	if (name.startsWith('!')) throw new Error('the work has failed');
}

const studio = service(Studio, { migrations: [] }, ({ saga }) => ({
	commands: {
		plain: work,
		limited: work,
		paced: work,
		fair: work,
		convert: async ({ name }, call) => {
			const { heartbeat, lastProgress, signal } = call;
			const done = (lastProgress as { step: number } | undefined)?.step ?? 0;
			for (let step = done + 1; step <= steps; step++) {
				await work({ name: `${name} ${step}`, forMs: 1_000 }, call);
				signal.throwIfAborted();
				// Only the last one counts.
				for (let beat = 100; beat >= 0; beat--) heartbeat({ step: step - beat });
				if (step === steps / 2) throw new Error('the work has failed');
			}
		},
		trip: ({ name, forMs }, call) =>
			saga(async (s) => {
				await s.step('begin', () => report('begin', name, call));
				await s.sleep('work', forMs);
				await s.step('end', () => report('end', name, call));
				if (name.startsWith('!')) throw call.errors.declined({});
			}),
	},
}));

const desk = service(Desk, { needs: { studio: Studio, desk: Desk }, migrations: [] }, ({ tx }) => ({
	commands: {
		enqueue: ({ orders }) =>
			tx((t) => {
				for (const { command, task, options } of orders) {
					(command === 'local' ? t.enqueue.desk.local : t.enqueue.studio[command])(task, options);
				}
			}),
		cancel: ({ command, jobKey, before }) =>
			tx(async (t) => {
				for (const { task, options } of before) t.enqueue.studio.plain(task, options);
				const cancel = command === 'local' ? t.cancelJob.desk.local : t.cancelJob.studio[command];
				return { found: await cancel(jobKey) };
			}),
		local: work,
	},
}));

const media = app('media', [studio, desk]);
export default media;
