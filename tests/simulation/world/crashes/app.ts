import { app, contract, service, stream } from 'flotilla';
import { locks } from 'flotilla/locks';
import { projection } from 'flotilla/projections';
import { z } from 'zod';

/** Names the place where something goes wrong. */
const Bug = z.object({ bug: z.string() });
const Count = z.object({ count: z.int() });

export const Front = contract('front', {
	version: 1,
	commands: {
		run: { input: Bug },
		book: { input: Bug, errors: { full: Bug } },
		pay: { input: Bug },
	},
	queries: { count: { input: Bug, output: Count }, watch: { input: Bug, output: stream(Count) } },
	events: { ran: { data: Bug, key: 'bug' } },
});

const Back = contract('back', {
	version: 1,
	commands: { work: { input: Bug }, tick: {} },
	queries: { look: { input: Bug } },
});

function crashIf(bug: string, place: string): void {
	if (bug === place) throw new RangeError(`a bug in the ${place}`);
}

const front = service(Front, { needs: { back: Back }, migrations: [] }, ({ call, tx, saga }) => ({
	commands: {
		run: async ({ bug }) => {
			crashIf(bug, 'command');
			// The caller hides the failure.
			if (bug === 'callee') await call.back.look({ bug }).catch(() => {});
			await tx((t) => {
				t.emit.ran({ bug });
				t.enqueue.back.work({ bug });
			});
		},
		book: ({ bug }, { errors }) =>
			saga(async (s) => {
				await s.step('hold', () => crashIf(bug, 'step'), {
					compensate: () => crashIf(bug, 'compensation'),
				});
				crashIf(bug, 'saga');
				throw errors.full({ bug });
			}),
		pay: async ({ bug }) => {
			const response = await fetch('https://pay.example');
			crashIf(bug, 'error path');
			if (!response.ok) throw new Error(`the provider responded with ${response.status}`);
			await tx(() => {});
		},
	},
	queries: {
		count: async ({ bug }) => {
			if (bug === 'late query') await new Promise((resolve) => setTimeout(resolve, 60_000));
			crashIf(bug, 'late query');
			return { count: bug === 'output' ? 0.5 : 1 };
		},
		async *watch({ bug }) {
			yield { count: 1 };
			crashIf(bug, 'stream');
		},
	},
}));

const runs = projection('runs', {
	version: 1,
	tables: { runs: { columns: 'bug text primary key' } },
	from: { front: Front },
	on: { front: { ran: ({ bug }) => crashIf(bug, 'projection') } },
});

const back = service(
	Back,
	{ needs: { front: Front }, migrations: [], projections: [runs], uses: [locks] },
	({ tx }) => {
		let lastBug = '';
		return {
			commands: {
				work: ({ bug }) => {
					lastBug = bug;
					return tx(() => crashIf(bug, 'job'));
				},
				tick: () => tx(() => crashIf(lastBug, 'schedule')),
			},
			queries: { look: ({ bug }) => crashIf(bug, 'callee') },
			on: { front: { ran: ({ bug }) => crashIf(bug, 'subscriber') } },
			schedules: { tick: { everyMs: 5_000 } },
			elect: {
				watcher: async ({ signal }) => {
					while (!signal.aborted) {
						crashIf(lastBug, 'leader');
						await new Promise((resolve) => setTimeout(resolve, 1_000));
					}
				},
			},
		};
	},
);

export default app('crashes', [front, back]);
