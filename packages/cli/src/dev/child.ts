// The process that `flotilla dev` replaces at each change. It reports the files that it loads, so the
// app's modules must be imported after the hooks are registered.

import { endAfterParent, sendBlocking } from '@flotilla/server/cli';
import { reportLoadedFiles } from './loaded-files.ts';
import type { ChildRequest, DevMessage } from './messages.ts';
import { waitAsSpare } from './spare.ts';
import { loadVariables } from './variables.ts';

const request = JSON.parse(process.argv[2] ?? '') as ChildRequest;

const send: (message: DevMessage) => void = sendBlocking;

endAfterParent();
const versions = new Map<string, string>();
const watch = (path: string, version: string, isInstalled = false): void => {
	versions.set(path, version);
	// Nobody edits installed packages.
	if (!isInstalled) send({ kind: 'file', path, version });
};
reportLoadedFiles(watch);
await loadVariables(request, watch);

const { runInDevelopment } = await import('./run-in-development.ts');
if (request.isSpare) {
	await waitAsSpare(request, versions);
	send({ kind: 'begun' });
}
await runInDevelopment(request, send);
