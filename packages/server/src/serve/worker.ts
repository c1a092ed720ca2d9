// A worker thread with one more instance of the services of its process.

import { once } from 'node:events';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import type { App } from 'flotilla';
import { readSettings } from '../config/read-config.ts';
import { loadApp } from '../project/app-module.ts';
import { moduleOf } from '../project/project.ts';
import { startApp } from './serve.ts';
import type { WorkerRequest } from './workers.ts';

const parent = parentPort as MessagePort;
const stopped = once(parent, 'message');
const { project, typed, appDir } = workerData as WorkerRequest;
const settings = await readSettings(project, typed);
// The main thread has found an app in the same module.
const app = await loadApp(moduleOf(project, settings.app), { arguments: [], onProgram: () => {} });
const running = await startApp(app as App, settings, { project, typed, appDir, sharesPort: true });
parent.postMessage(running.fleet.address);
await stopped;
await running[Symbol.asyncDispose]();
process.exit(0);
