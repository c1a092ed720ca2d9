// Serves one shard: `node shard-process.ts SETUP SHARD`.
import { run } from 'flotilla/run';
import { serveParent } from '../harness/child-process.ts';
import { type NotesSetup, notesApp, optionsOf } from './notes.ts';

export type ShardCalls = Awaited<ReturnType<typeof open>>;

async function open() {
	const setup: NotesSetup = JSON.parse(process.argv[2] ?? '');
	const shard = Number(process.argv[3]);
	const fleet = await run(notesApp(setup), { ...optionsOf(setup, `shard-${shard}`), shard });
	return { ready: () => fleet.ready() };
}

serveParent(open);
process.on('disconnect', () => process.exit());
