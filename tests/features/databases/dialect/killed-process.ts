// Adds a note on PGlite, and ends without closing anything.
import { app } from 'flotilla';
import { run } from 'flotilla/run';
import { Notes } from './contracts.ts';
import { notes } from './notes.ts';
import { tickets } from './tickets.ts';

const dataDir = process.argv[2] as string;
const fleet = await run(app('desk', [notes({ managedElsewhere: true }), tickets]), { dataDir });
await fleet.client(Notes).add({ text: 'flotilla' });
process.kill(process.pid, 'SIGKILL');
