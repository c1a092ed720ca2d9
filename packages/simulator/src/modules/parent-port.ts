import { parentPort } from 'node:worker_threads';

/** Waits for an import. The port of a worker thread would keep it alive, and so hide that the import has stalled. */
export async function withUnreferencedPort<T>(importing: Promise<T>): Promise<T> {
	if (!parentPort?.hasRef()) return await importing;
	parentPort.unref();
	try {
		return await importing;
	} finally {
		parentPort.ref();
	}
}
