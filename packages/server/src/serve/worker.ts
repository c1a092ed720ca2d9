// A worker thread with one more instance of the services of its process.

import { once } from 'node:events';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { serve } from './serve.ts';
import type { WorkerRequest } from './workers.ts';

const parent = parentPort as MessagePort;
const stopped = once(parent, 'message');
const { config, sources } = workerData as WorkerRequest;
const server = await serve(config, sources);
parent.postMessage(server.addresses);
await stopped;
await server.close();
process.exit(0);
