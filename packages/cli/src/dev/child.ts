// The process that `flotilla dev` restarts at each change. It reports the files that it loads, so the
// app's modules must be imported after the hooks are registered.

import { endAfterParent, sendBlocking } from '@flotilla/server/cli';
import { reportLoadedFiles } from './loaded-files.ts';
import type { DevMessage, DevRequest } from './messages.ts';
import { loadVariables } from './variables.ts';

const request = JSON.parse(process.argv[2] ?? '') as DevRequest;

const send: (message: DevMessage) => void = sendBlocking;

endAfterParent();
const watch = (path: string, version: string): void => send({ kind: 'file', path, version });
reportLoadedFiles(watch);
await loadVariables(request, watch);

const { runInDevelopment } = await import('./run-in-development.ts');
await runInDevelopment(request, send);
