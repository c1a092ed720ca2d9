// The thread of a store. It imports neither `flotilla` nor zod, which would slow every start of an app.

import { parentPort, workerData } from 'node:worker_threads';
import { limits } from '../limits.ts';
import type { OtlpRequest } from '../otlp/read-request.ts';
import { SqliteStore, type StoreFile } from './sqlite-store.ts';

export type Methods = typeof methods;

export type Reply =
	| { readonly warning: string }
	| { readonly id: number; readonly value: unknown }
	| { readonly id: number; readonly error: string; readonly code: unknown };

const reply = (message: Reply): void => parentPort?.postMessage(message);
const warn = (warning: string): void => reply({ warning });
const file: StoreFile = workerData;
const store = new SqliteStore({
	...file,
	sizeBytes: limits.storeBytes,
	searchMs: limits.searchMs,
	nowMs: Date.now,
	warn,
});
const timer = file.readOnly ? undefined : setInterval(() => void store.tend(), limits.tendMs);

const methods = {
	write: store.write.bind(store),
	mark: store.mark.bind(store),
	ask: store.ask.bind(store),
	async receive(request: OtlpRequest, waitedMs: number): Promise<void> {
		const { readRequest } = await import('../otlp/read-request.ts');
		const batches = await Promise.try(readRequest, request).catch(({ message }: Error) => {
			const reason = message.replaceAll(/^FLOTILLA_\w+: |\.$/g, '');
			const error = new Error(`The collector has kept nothing of this OTLP request: ${reason}.`);
			throw Object.assign(error, { code: 'FLOTILLA_REQUEST_MALFORMED' });
		});
		store.write(batches, waitedMs);
	},
	close(): void {
		clearInterval(timer);
		store.close();
	},
};

parentPort?.on('message', ([id, method, values]: [number, keyof Methods, unknown[]]) => {
	Promise.try(() => Reflect.apply(methods[method], methods, values)).then(
		(value) => reply({ id, value }),
		({ message, code }) => reply({ id, error: message, code }),
	);
});
