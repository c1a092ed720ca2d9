// Preloaded into every Node process of a subject: see `heap-probes.ts`. It is plain JavaScript, and loads the rest at the first
// signal, so that it changes neither the start of a process nor the timed rounds.
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

const file = join(process.env.BENCH_HEAP_DIRECTORY, String(process.pid));
let counted;

function report(state) {
	writeFileSync(`${file}.new`, JSON.stringify(state));
	renameSync(`${file}.new`, file);
}

if (isMainThread) {
	process.on('SIGURG', async () => {
		if (counted === undefined) {
			counted = (await import('./heap-bytes.ts')).countHeapBytes();
			report({ state: 'counting' });
		} else report({ state: 'counted', ...counted() });
	});
	report({ state: 'ready' });
}
