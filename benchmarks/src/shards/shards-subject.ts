import { fork } from 'node:child_process';
import { nodeHost } from 'flotilla/engine';
import { type MoveStep, moveTenant } from 'flotilla/internal/shards';
import { run } from 'flotilla/run';
import { rowsAt } from '../checkout/postgres-server.ts';
import { asking } from '../harness/child-process.ts';
import type { Observation, Subject } from '../harness/subject.ts';
import { privateServers } from '../load/counted-postgres.ts';
import { startWithScratch } from '../load/scratch.ts';
import { kill } from '../load/spawn-with-us.ts';
import { Notes, type NotesSetup, notesApp, optionsOf, serverOf } from './notes.ts';
import type { ShardCalls } from './shard-process.ts';

const TENANTS = 400;
const MOVED_ROWS = 100_000;

export type ShardsVariant = Pick<NotesSetup, 'isSharded' | 'isServerBound'> & {
	readonly shards: number;
};

/** One operation is a command of one of many tenants, from a process that has no shard. */
export function shardsSubject({
	shards,
	...variant
}: ShardsVariant): Promise<Subject<{ readonly id: number }>> {
	return startWithScratch(false, async ({ directory }) => {
		await using opened = new AsyncDisposableStack();
		const servers = await privateServers(opened);
		const settings = variant.isServerBound ? ['commit_delay=40000', 'commit_siblings=0'] : [];
		const urls: string[] = [];
		while (urls.length < shards) urls.push((await servers.start(settings)).url);
		const setup = { ...variant, urls, directory };
		const processes = urls.map((_, index) => {
			const child = fork(new URL('./shard-process.ts', import.meta.url), [
				JSON.stringify(setup),
				`${index + 1}`,
			]);
			return asking<ShardCalls>(opened.adopt(child, kill));
		});
		await Promise.all(processes.map((ask) => ask('ready')));
		const caller = opened.use(
			await run(notesApp(setup), { ...optionsOf(setup, 'caller'), serve: [] }),
		);
		const clients = Array.from({ length: TENANTS }, (_, index) =>
			caller.client(Notes, {
				principal: { issuer: 'bench', subject: 'ada', tenant: `tenant-${index}`, scopes: ['user'] },
			}),
		);
		const running = opened.move();
		const count = async (url: string) =>
			Number((await rowsAt(url, 'notes', 'select count(*) from notes'))[0]?.count);
		return {
			operate: (id) => (clients[id % TENANTS] as (typeof clients)[number]).add({ id }),
			isRight: (n, { id }) => id === n,
			handlerRuns: async () => (await Promise.all(urls.map(count))).reduce((sum, one) => sum + one),
			...(shards > 1 && { observe: () => timeMove(setup) }),
			close: () => running.disposeAsync(),
		};
	});
}

async function timeMove(setup: NotesSetup): Promise<Observation> {
	await using opened = new AsyncDisposableStack();
	const open = async (shard: number) =>
		opened.adopt(await serverOf(setup, shard).open('notes', { directory: '' }), (one) =>
			one.close(),
		);
	const databases = [await open(1), await open(2)] as const;
	const times = new Map<MoveStep, number>();
	const parts = {
		service: notesApp(setup).services[0] as Parameters<typeof moveTenant>[0]['service'],
		databaseOf: async (shard: number) => databases[shard === 1 ? 0 : 1],
		host: nodeHost(),
		onProgress: ({ step }: { readonly step: MoveStep }) => void times.set(step, performance.now()),
	};
	await moveTenant(parts, 'large', 1);
	await databases[0].exclusive((session) =>
		session.script(`
			insert into flotilla_tenants values ('large', 'open', 0);
			insert into notes select 'large', n, repeat(md5(n::text), 6) from generate_series(1, ${MOVED_ROWS}) as n`),
	);
	await moveTenant(parts, 'large', 2);
	const pauseMs = (times.get('clean') ?? Number.NaN) - (times.get('fence') ?? Number.NaN);
	return { 'pause, s': (pauseMs / 1_000).toFixed(1) };
}
