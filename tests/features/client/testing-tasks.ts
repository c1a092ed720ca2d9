import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type GatewayOptions, gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { type HttpClient, httpClient } from 'flotilla/client';
import { run } from 'flotilla/run';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Task = Id.extend({ title: z.string().min(1) });
const auth = 'user';

export const Tasks = contract('tasks', {
	version: 1,
	queries: {
		get: { input: Id, output: Task, errors: { notFound: Id }, http: 'GET /tasks/{id}', auth },
		list: {
			input: z.object({ cursor: z.string().optional() }),
			output: z.object({ items: z.array(Task), nextCursor: z.string().optional() }),
			http: 'GET /tasks',
			auth,
		},
		ping: { http: 'GET /ping', auth },
		hidden: { output: Id },
		changes: {
			input: z.object({ token: z.string().optional() }),
			output: stream(z.object({ token: z.string(), data: Task })),
			http: { route: 'GET /changes', resume: 'token' },
			auth,
		},
		/** Yields two values and stays open, unless `id` is `short` or `missing`. */
		watch: {
			input: Id,
			output: stream(z.string()),
			errors: { notFound: Id },
			http: 'GET /watch/{id}',
			auth,
		},
	},
	commands: {
		add: {
			input: Task.omit({ id: true }),
			output: Task,
			errors: { taken: Task },
			http: 'POST /tasks',
			auth,
		},
	},
	events: { added: { data: Task, key: 'id' } },
});

const sql = `create table tasks (tenant text not null, id text not null, title text not null, primary key (tenant, id))`;
const migrations = [{ name: '0001-tasks', sql }];

const tasks = service(Tasks, { migrations }, ({ read, tx, events, currentTenant }) => ({
	queries: {
		async get({ id }, { errors }) {
			const task = await read(
				(t) => t.first(Task)`select * from tasks where tenant = ${currentTenant()} and id = ${id}`,
			);
			if (task === undefined) throw errors.notFound({ id });
			return task;
		},
		async list({ cursor = '' }) {
			const rows = await read(
				(t) => t.all(Task)`
					select * from tasks where tenant = ${currentTenant()} and id > ${cursor} order by id limit 3`,
			);
			return { items: rows.slice(0, 2), ...(rows.length > 2 && { nextCursor: rows[1]?.id }) };
		},
		ping: () => {},
		hidden: () => ({ id: '' }),
		changes: ({ token }) => events({ from: token ? { token } : 'start' }),
		async *watch({ id }, { errors, signal }) {
			if (id === 'missing') throw errors.notFound({ id });
			yield `${id}1`;
			yield `${id}2`;
			if (id !== 'short') await once(signal, 'abort');
		},
	},
	commands: {
		add: ({ title }, { errors }) =>
			tx(async (t) => {
				const all = await t.all(Task)`select * from tasks where tenant = ${currentTenant()}`;
				const task = { id: String(all.length + 1), title };
				if (title === 'taken') throw errors.taken(task);
				await t.run`insert into tasks values (${currentTenant()}, ${task.id}, ${title})`;
				await t.emit.added(task);
				return task;
			}),
	},
}));

/** Runs the service behind a gateway. A token is `USER.TENANT`. */
export async function openTasks(options: GatewayOptions = {}) {
	await using stack = new AsyncDisposableStack();
	const directory = stack.use(await mkdtempDisposable(join(tmpdir(), 'tasks-')));
	const fleet = stack.use(
		await run(app('tasks', [tasks]), { dataDir: directory.path, logLevel: 'error' }),
	);
	const listen = (port: number) =>
		gateway(fleet, {
			...options,
			port,
			auth: async (token) => {
				const [subject = '', tenant] = token.split('.');
				return tenant ? { subject, tenant, issuer: 'test', scopes: [auth] } : undefined;
			},
		});
	let server = await listen(0);
	stack.defer(() => server[Symbol.asyncDispose]());
	const baseUrl = server.url;
	const owned = stack.move();
	return {
		baseUrl,
		/** Closes the gateway, and opens another one on its port after `meanwhile`. */
		async restart(meanwhile: () => Promise<unknown>): Promise<void> {
			await server[Symbol.asyncDispose]();
			await meanwhile();
			server = await listen(Number(new URL(baseUrl).port));
		},
		/** Calls the service without that gateway. */
		async as<T>(token: string, call: (client: HttpClient<typeof Tasks>) => Promise<T>): Promise<T> {
			await using other = await listen(0);
			return await call(httpClient(Tasks, { baseUrl: other.url, token: () => token }));
		},
		[Symbol.asyncDispose]: () => owned.disposeAsync(),
	};
}
