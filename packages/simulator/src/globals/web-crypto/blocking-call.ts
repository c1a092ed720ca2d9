// Node runs WebCrypto in a pool of threads, whose work ends in real time. A simulation instead blocks until another thread
// has the result, so each check, result and error is that of Node.

import {
	MessageChannel,
	type MessagePort,
	receiveMessageOnPort,
	Worker,
} from 'node:worker_threads';
import { runOutside } from '../../kernel/kernel.ts';

const THREAD = `
const { port, answered } = require('node:worker_threads').workerData;
port.on('message', async ({ id, method, args }) => {
	try {
		port.postMessage({ id, value: await crypto.subtle[method](...args) });
	} catch (error) {
		const { name, message, code } = error;
		port.postMessage({ id, error: { name, message, code, isDom: error instanceof DOMException } });
	}
	Atomics.store(answered, 0, id);
	Atomics.notify(answered, 0);
});`;

/** A cloned error would lose its code. */
interface Failure {
	readonly name: string;
	readonly message: string;
	readonly code: unknown;
	readonly isDom: boolean;
}

interface Reply {
	readonly id: number;
	readonly value?: unknown;
	readonly error?: Failure;
}

interface Thread {
	readonly port: MessagePort;
	/** The id of the last reply. */
	readonly answered: Int32Array;
}

let thread: Thread | undefined;
let lastId = 0;

/** Calls a method of the real `crypto.subtle`, and returns its result or throws its error. */
export function callSubtle(method: string, args: readonly unknown[]): unknown {
	const { value, error } = runOutside(() => exchange(method, args));
	if (error === undefined) return value;
	const { name, message, code, isDom } = error;
	if (isDom) throw new DOMException(message, name);
	throw Object.assign(name === 'TypeError' ? new TypeError(message) : new Error(message), { code });
}

function exchange(method: string, args: readonly unknown[]): Reply {
	thread ??= startThread();
	const { port, answered } = thread;
	const id = ++lastId;
	port.postMessage({ id, method, args });
	for (;;) {
		const seen = Atomics.load(answered, 0);
		const reply: Reply | undefined = receiveMessageOnPort(port)?.message;
		// An interrupted run may have left an earlier reply.
		if (reply?.id === id) return reply;
		if (reply === undefined) Atomics.wait(answered, 0, seen);
	}
}

function startThread(): Thread {
	const { port1, port2 } = new MessageChannel();
	const answered = new Int32Array(new SharedArrayBuffer(4));
	new Worker(THREAD, {
		eval: true,
		workerData: { port: port2, answered },
		transferList: [port2],
		// It needs no loader, and must not wait for a debugger.
		execArgv: ['--no-warnings'],
		env: {},
	}).unref();
	return { port: port1, answered };
}
