// Packages are shared, so the connections and timers of undici would link processes and runs. A request of a process
// therefore leaves it at its first dispatcher.

import { tracingChannel } from 'node:diagnostics_channel';
import { STATUS_CODES } from 'node:http';
import { createRequire } from 'node:module';
import { stringify } from 'node:querystring';
import { blob } from 'node:stream/consumers';
import type { SimulatedProcess } from '../../kernel/kernel.ts';
import type { Patches } from '../patch.ts';
import { exchange } from './fetch.ts';

type Field = string | number | readonly string[] | undefined;

/** The parts of undici's `DispatchOptions` that matter to a double. */
interface Dispatch {
	readonly origin?: string | URL;
	readonly path: string;
	readonly method: string;
	readonly query?: Parameters<typeof stringify>[0];
	readonly headers?: Readonly<Record<string, Field>> | Iterable<unknown> | null;
	readonly body?: unknown;
	readonly upgrade?: string | null;
	readonly headersTimeout?: number | null;
}

/** undici's `DispatchHandler`. */
interface Handler {
	onRequestStart?(controller: Controller, context: null): void;
	onResponseStart?(controller: Controller, status: number, headers: object, text: string): void;
	onResponseData?(controller: Controller, chunk: Buffer): void;
	onResponseEnd?(controller: Controller, trailers: object): void;
	onResponseError?(controller: Controller, error: unknown): void;
}

const BASE_FILE = /[\\/]undici[\\/]lib[\\/]dispatcher[\\/]dispatcher-base\.js$/;

/** Patches the copy of undici in Node, and each installed one, also if it is loaded later. */
export function patchUndici(patches: Patches): void {
	const patched = new WeakSet<object>();
	const patch = (prototype: object | undefined): void => {
		if (prototype === undefined || patched.has(prototype)) return;
		patched.add(prototype);
		patches.virtual(prototype, 'dispatch', (process, args, original, dispatcher) => {
			const [options, handler] = args as [Dispatch, Handler | undefined];
			// An older version has other handlers. Its socket is an escape.
			if (typeof handler?.onRequestStart !== 'function') return original();
			void dispatch(process, { ...options, origin: originOf(dispatcher, options) }, handler);
			return true;
		});
	};
	const { cache } = createRequire(import.meta.url);
	const patchInstalled = (): void => {
		for (const file of Object.keys(cache)) {
			if (BASE_FILE.test(file)) patch(cache[file]?.exports.prototype);
		}
	};
	patch(baseOf(Reflect.get(globalThis, Symbol.for('undici.globalDispatcher.2'))));
	patchInstalled();
	const required = tracingChannel('module.require').end;
	const onRequired = (message: unknown): void => {
		if ((message as { readonly id?: string }).id?.endsWith('dispatcher-base')) patchInstalled();
	};
	required.subscribe(onRequired);
	patches.onUndo(() => required.unsubscribe(onRequired));
}

/** Returns the prototype that agents, pools and clients share. */
function baseOf(object: object | null | undefined): object | undefined {
	if (object === null || object === undefined) return undefined;
	const isBase = Object.hasOwn(object, 'dispatch') && Object.hasOwn(object, 'destroyed');
	return isBase ? object : baseOf(Object.getPrototypeOf(object));
}

/** A pool or a client has one origin, under a symbol that undici does not export. */
function originOf(dispatcher: unknown, { origin }: Dispatch): string | URL {
	const key = Object.getOwnPropertySymbols(dispatcher).find((one) => one.description === 'url');
	return (key && Reflect.get(dispatcher as object, key)) ?? origin;
}

/** undici's `DispatchController`. A response arrives in one piece, so there is nothing to pause. */
class Controller {
	readonly #aborted = new AbortController();
	readonly paused = false;
	rawHeaders: readonly Buffer[] = [];

	get signal(): AbortSignal {
		return this.#aborted.signal;
	}

	get aborted(): boolean {
		return this.signal.aborted;
	}

	get reason(): unknown {
		return this.signal.reason;
	}

	abort(reason: unknown): void {
		this.#aborted.abort(reason);
	}

	pause(): void {}

	resume(): void {}
}

async function dispatch(
	process: SimulatedProcess,
	options: Dispatch,
	handler: Handler,
): Promise<void> {
	const controller = new Controller();
	const { signal } = controller;
	const { method, headersTimeout } = options;
	using _ = headersTimeout ? setTimeout(() => controller.abort(timedOut()), headersTimeout) : null;
	try {
		handler.onRequestStart?.(controller, null);
		const request = { client: 'undici', method, url: urlOf(options), signal, site: new Error() };
		const content = await contentOf(options);
		const { status, headers, body } = await exchange(process, { ...request, ...content });
		controller.rawHeaders = [...headers].flat().map((text) => Buffer.from(text, 'latin1'));
		handler.onResponseStart?.(controller, status, fieldsOf(headers), STATUS_CODES[status] ?? '');
		signal.throwIfAborted();
		if (body.length > 0 && method !== 'HEAD') handler.onResponseData?.(controller, body);
		signal.throwIfAborted();
		handler.onResponseEnd?.(controller, {});
	} catch (error) {
		handler.onResponseError?.(controller, error);
	}
}

function timedOut(): Error {
	const fields = { name: 'HeadersTimeoutError', code: 'UND_ERR_HEADERS_TIMEOUT' };
	return Object.assign(new Error('Headers Timeout Error'), fields);
}

function urlOf({ origin, path, query }: Dispatch): string {
	const search = stringify(query);
	const url = path.startsWith('/') ? new URL(origin ?? '').origin + path : path;
	return search === '' ? url : `${url}?${search}`;
}

async function contentOf({ headers: given, body, upgrade }: Dispatch) {
	const headers = new Headers(upgrade ? { upgrade } : {});
	for (const [name, field] of entriesOf(given ?? {})) {
		for (const value of [field ?? []].flat()) headers.append(name, String(value));
	}
	const isForm = Object.prototype.toString.call(body) === '[object FormData]';
	const content = new Response(isForm ? formOf(body as FormData) : await partsOf(body));
	if (isForm) headers.set('content-type', content.headers.get('content-type') as string);
	return { headers, body: new Uint8Array(await content.arrayBuffer()) };
}

/** Headers are an object, pairs, or a list of names and values in turn. */
function entriesOf(headers: NonNullable<Dispatch['headers']>): (readonly [string, Field])[] {
	if (!(Symbol.iterator in headers)) return Object.entries(headers);
	const items = [...headers];
	if (Array.isArray(items[0])) return items as [string, Field][];
	return items.flatMap((name, at) => (at % 2 ? [] : [[String(name), items[at + 1] as Field]]));
}

/** Node does not recognise the forms of another copy of undici. */
function formOf(entries: FormData): FormData {
	const form = new FormData();
	for (const [name, value] of entries) form.append(name, value);
	return form;
}

async function partsOf(body: unknown): Promise<Blob> {
	const isIterable = Symbol.iterator in Object(body) || Symbol.asyncIterator in Object(body);
	const isWhole = typeof body === 'string' || ArrayBuffer.isView(body) || !isIterable;
	return isWhole ? new Blob([(body ?? '') as string]) : await blob(body as AsyncIterable<Buffer>);
}

function fieldsOf(headers: Headers): object {
	const cookies = headers.getSetCookie();
	return { ...Object.fromEntries(headers), ...(cookies.length > 1 && { 'set-cookie': cookies }) };
}
