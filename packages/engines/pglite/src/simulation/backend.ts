import type { Runtime } from '../emscripten.ts';

/** The exit status by which PGlite leaves a statement after an ordinary error of PostgreSQL. */
const ERROR_STATUS = 100;

/** Sends messages of the wire protocol to the server, and returns its response. */
export type Backend = (request: Uint8Array) => Buffer;

/**
 * Takes the connection over from PGlite. Its own `execProtocolRawSync` keeps every response in memory, and carries on
 * silently after the server has crashed. The returned function throws what has caused a crash.
 */
export function takeBackend(runtime: Runtime): Backend {
	let unread: Uint8Array = new Uint8Array();
	let chunks: Uint8Array[] = [];
	const read = (address: number, lengthMax: number): number => {
		const part = unread.subarray(0, lengthMax);
		runtime.HEAPU8.set(part, address);
		unread = unread.subarray(part.length);
		return part.length;
	};
	const write = (address: number, length: number): number => {
		chunks.push(runtime.HEAPU8.slice(address, address + length));
		return length;
	};
	runtime._pgl_set_rw_cbs(runtime.addFunction(read, 'ipi'), runtime.addFunction(write, 'ipi'));
	return (request) => {
		unread = request;
		chunks = [];
		while (unread.length > 0 || runtime._pq_buffer_remaining_data() > 0) handleMessage(runtime);
		runtime._PostgresSendReadyForQueryIfNecessary();
		runtime._pgl_pq_flush();
		return Buffer.concat(chunks);
	};
}

function handleMessage(runtime: Runtime): void {
	const stackPointer = runtime.stackSave();
	try {
		runtime._PostgresMainLoopOnce();
	} catch (error) {
		if ((error as { readonly status?: unknown }).status !== ERROR_STATUS) throw error;
		runtime.stackRestore(stackPointer);
		runtime._PostgresMainLongJmp();
	}
}
