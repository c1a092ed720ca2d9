// One member of `members.long.test.ts`: `node member-process.ts OPTIONS_AS_JSON`.
import { replicated } from 'flotilla/replication';
import { run } from 'flotilla/run';
import registers from './registers.ts';

process.on('disconnect', () => process.exit());
const { dataDir, transport, ...group } = JSON.parse(process.argv[2] ?? '');
const databases = replicated({ ...group, snapshotAfterEntries: 40 });
await run(registers, { dataDir, transport, databases, logLevel: 'warn' });
