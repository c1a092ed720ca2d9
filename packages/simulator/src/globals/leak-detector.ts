import { AsyncResource, createHook } from 'node:async_hooks';
import { reportEscape } from './escape.ts';
import { inside } from './run.ts';

/** Kinds of async work in real time. Those that Node implements natively are in capitals. */
const REAL = /^(?:[A-Z0-9_]+|Timeout|Immediate)$/;

/**
 * Kinds that synchronous calls have, too, so they are not reported. The patches reject most of
 * them. Node parses HTTP and reads a blob in memory without waiting.
 */
const OFTEN_SYNCHRONOUS = /REQUEST$|^(?:ZLIB|HTTPINCOMINGMESSAGE|BLOBREADER)$/;

const REMEDY =
	'It ends in real time, outside of the simulation; the stack shows what started it. Services reach ' +
	'the world through their environment.';

/**
 * Detects real async work that code of a process starts through an unpatched way, such as a
 * function that it had copied before. Cannot detect synchronous reads, nor cryptography and
 * compression in other threads.
 *
 * @returns A function that stops the detection.
 */
export function detectLeaks(): () => void {
	const hook = createHook({
		init(_id, type, _trigger, resource) {
			const machine = inside();
			// Resources made in JavaScript only carry contexts, with any name.
			if (machine === undefined || resource instanceof AsyncResource) return;
			if (!REAL.test(type) || OFTEN_SYNCHRONOUS.test(type)) return;
			reportEscape(machine, type, REMEDY);
		},
		trackPromises: false,
	});
	hook.enable();
	return () => void hook.disable();
}
