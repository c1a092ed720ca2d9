// An API that follows none of the default conventions, behind a real gateway.
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ErrorFormat, type GatewayOptions, gateway, type Verifier } from '@flotilla/gateway';
import { type App, app, contract, type HttpShape, type Principal, service, stream } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';

export const lenient: HttpShape = {
	prefix: '/api',
	version: 'none',
	credentials: [{ scheme: 'Token' }, { header: 'X-Auth' }, { cookie: 'session' }],
	unknownFields: 'ignore',
	unknownQueryParameters: 'ignore',
	trailingSlash: 'ignore',
};

export const errors: ErrorFormat = {
	schema: z.object({ reason: z.string(), fields: z.array(z.string()).optional() }),
	format: ({ status, code, errors: issues }) => ({
		status: status === 422 ? 400 : status,
		body: { reason: code, fields: issues?.map(({ path }) => path) },
	}),
};

const Id = z.object({ book_id: z.string() });
const Echo = z.object({ name: z.string(), input: z.any(), subject: z.string().optional() });
const query = { output: Echo, auth: 'public' } as const;
const command = { ...query, idempotent: true } as const;

const queries = {
	me: { ...query, http: 'GET /me', auth: 'user' },
	search: {
		...query,
		input: z.object({ filter: z.object({ title: z.string() }), perPage: z.int().optional() }),
		http: { route: 'POST /search', query: { perPage: 'per_page' } },
	},
	list: {
		input: z.object({ note: z.string().optional(), locale: z.string().optional() }),
		output: z.object({ items: z.array(z.string()), total: z.int(), note: z.string().optional() }),
		http: {
			route: 'GET /books',
			headers: { locale: 'X-Locale' },
			responseBody: 'items',
			responseHeaders: { total: 'X-Total-Count', note: 'X-Note' },
		},
		auth: 'public',
	},
	cover: {
		input: Id,
		output: z.object({ url: z.string(), cache: z.string().optional() }),
		errors: { notFound: Id },
		http: {
			route: 'GET /books/{book_id}.jpg',
			status: 302,
			responseHeaders: { url: 'Location', cache: 'Cache-Control' },
		},
		auth: 'public',
	},
	watch: {
		input: Id,
		output: stream(Id),
		errors: { gone: Id },
		http: 'POST /watch',
		auth: 'public',
	},
} as const;

const commands = {
	change: {
		...command,
		input: z.strictObject({
			...Id.shape,
			book: z.strictObject({ title: z.string() }),
			dryRun: z.boolean().optional(),
			shelves: z.array(z.int()).optional(),
			reason: z.string().optional(),
		}),
		http: {
			route: 'POST /books/{book_id}',
			query: ['dryRun'],
			headers: { shelves: 'X-Shelves', reason: 'X-Reason' },
		},
	},
	lend: { ...command, input: Id, http: 'POST /books/{book_id}:lend' },
	tag: {
		...command,
		input: Id.extend({ tags: z.array(z.string()), replace: z.boolean().optional() }),
		http: { route: 'PUT /books/{book_id}/tags', body: 'tags', status: 202 },
	},
	review: {
		...command,
		input: z.object({ text: z.string(), stars: z.int().optional(), tags: z.array(z.string()) }),
		http: { route: 'POST /reviews', form: true },
	},
	order: { ...query, http: 'POST /orders' },
	unsubscribe: { ...command, http: 'GET /unsubscribe' },
	ping: { http: { route: 'POST /ping/', status: 200 }, auth: 'public', idempotent: true },
	signIn: {
		...command,
		input: z.object({ user: z.object({ email: z.string().toLowerCase(), password: z.string() }) }),
		output: z.object({
			next: z.string(),
			cache: z.string().optional(),
			cookies: z.array(z.string()).optional(),
		}),
		errors: { unauthenticated: z.object({}) },
		http: {
			route: 'POST /login',
			status: 303,
			limitAttemptsBy: 'user.email',
			responseHeaders: { next: 'Location', cache: 'Cache-Control', cookies: 'Set-Cookie' },
		},
	},
} as const;

const echo =
	(name: string) =>
	(input: unknown, { principal }: { readonly principal: Principal | undefined }) => ({
		name,
		input: input ?? null,
		subject: principal?.subject,
	});

const auth: Verifier = async (token) =>
	token === 's:ada' ? { subject: 'ada', issuer: 'tests', scopes: ['user'] } : undefined;

export const libraryWith = (http: HttpShape) =>
	contract('library', { version: 1, http, queries, commands });

/** Most operations return their name, their input and their caller. The only valid token is `s:ada`. */
export async function openLibrary(http: HttpShape, options: GatewayOptions = {}) {
	const Library = libraryWith(http);
	const library = service(Library, { migrations: [] }, ({ tx }) => ({
		queries: {
			me: echo('me'),
			search: echo('search'),
			list: ({ note }) => ({ items: ['a', 'b'], total: 7, note }),
			cover: (input, call) => {
				if (input.book_id === 'none') throw call.errors.notFound(input);
				return { url: `/covers/${input.book_id}` };
			},
			async *watch(input, call) {
				yield input;
				throw call.errors.gone(input);
			},
		},
		commands: {
			change: echo('change'),
			lend: echo('lend'),
			tag: echo('tag'),
			review: echo('review'),
			order: (input, call) => tx(() => echo('order')(input, call)),
			unsubscribe: echo('unsubscribe'),
			ping: () => {},
			signIn: ({ user }, call) => {
				if (user.password !== 'right') throw call.errors.unauthenticated({});
				const cache = user.email === 'cached' ? 'max-age=60' : undefined;
				return { next: '/home', cache, cookies: ['session=s%3Aada; HttpOnly', 'seen=1'] };
			},
		},
	}));
	return { Library, ...(await openApp(app('library', [library]), options)) };
}

export async function openApp(served: App, options: GatewayOptions = {}) {
	await using opening = new AsyncDisposableStack();
	const { path: dataDir } = opening.use(await mkdtempDisposable(join(tmpdir(), 'http-shape-')));
	const logs: LogRecord[] = [];
	const sink = { write: (record: LogRecord) => void logs.push(record), flush: async () => {} };
	const fleet = opening.use(await run(served, { dataDir, host: { ...nodeHost(), logs: sink } }));
	const { url } = opening.use(await gateway(fleet, { port: 0, auth, ...options }));
	const opened = opening.move();
	/** @param line Such as `GET /api/me`. */
	async function send(line: string, body?: object, headers: Record<string, string> = {}) {
		const [method = '', path] = line.split(' ');
		const isRaw =
			body instanceof URLSearchParams || body instanceof FormData || body instanceof Blob;
		const response = await fetch(url + path, {
			method,
			redirect: 'manual',
			headers: { ...(body && !isRaw && { 'content-type': 'application/json' }), ...headers },
			...(body && { body: isRaw ? body : JSON.stringify(body) }),
		});
		const text = await response.text();
		const json = /^[[{]/.test(text) ? JSON.parse(text) : undefined;
		return { status: response.status, headers: response.headers, text, json };
	}
	return { url, logs, send, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}
