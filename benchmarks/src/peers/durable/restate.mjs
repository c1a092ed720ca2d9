// The trips of ../../saga on Restate.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as restate from '@restatedev/restate-sdk';
import { stopped } from '../../harness/child-process.ts';
import { HttpClient } from '../../load/http-client.ts';
import { freePorts, whenResponding } from '../../load/ports.ts';
import { spawnWithUs } from '../../load/spawn-with-us.ts';
import { steps } from '../../saga/trips.ts';

const START_LIMIT_MS = 60_000;
const REJECTED = 409;

/** @type {import('../../saga/trips.ts').TripsModule['open']} */
export async function open({ directory, callsServices, work }) {
	// Each service keeps an object for a trip, whose state is durable.
	const suppliers = steps.map((name) =>
		restate.object({
			name,
			handlers: {
				take: async (ctx, amount) => {
					ctx.set('amount', amount);
					return work.take(amount);
				},
				release: async (ctx) => {
					ctx.clearAll();
					work.release();
				},
			},
		}),
	);
	const agency = restate.service({
		name: 'agency',
		handlers: {
			book: async (ctx, { trip, amount, isRejected }) => {
				const undos = [];
				try {
					let sum = 0;
					for (const name of steps) {
						const service = ctx.objectClient({ name }, trip);
						undos.unshift(() =>
							callsServices ? service.release() : ctx.run('undo', () => work.release()),
						);
						sum += await (callsServices
							? service.take(amount)
							: ctx.run(name, () => work.take(amount)));
					}
					if (isRejected) throw new restate.TerminalError('rejected', { errorCode: REJECTED });
					return sum;
				} catch (error) {
					if (error instanceof restate.TerminalError) for (const undo of undos) await undo();
					throw error;
				}
			},
		},
	});
	const [port, ingress, admin, node] = await portsOf(directory);
	// Otherwise it prints two lines for each invocation.
	const endpoint = restate.endpoint().setLogger(() => {});
	for (const one of [agency, ...suppliers]) endpoint.bind(one);
	await endpoint.listen(port);
	const server = await startServer(directory, { ingress, admin, node });
	const registered = await fetch(`http://127.0.0.1:${admin}/deployments`, {
		method: 'POST',
		headers: { 'content-type': 'application/json' },
		body: JSON.stringify({ uri: `http://127.0.0.1:${port}` }),
	});
	if (!registered.ok) throw new Error(`Restate took no services: ${await registered.text()}`);
	const client = new HttpClient(ingress);
	return {
		book: async (trip, input) => {
			const { status, body } = await client.ask({
				method: 'POST',
				path: '/agency/book',
				headers: { 'idempotency-key': trip },
				body: { trip, ...input },
			});
			if (status === REJECTED) return undefined;
			if (status !== 200) throw new Error(`Restate returned ${status}: ${body}`);
			return JSON.parse(body);
		},
		close: async () => {
			client.close();
			server.kill('SIGTERM');
			await stopped(server);
		},
	};
}

/** The ports stay the same after a restart, because an invocation continues at the address where it began. */
async function portsOf(directory) {
	const file = join(directory, 'ports.json');
	if (!existsSync(file)) writeFileSync(file, JSON.stringify(await freePorts(4)));
	return JSON.parse(readFileSync(file, 'utf8'));
}

async function startServer(directory, { ingress, admin, node }) {
	const script = `@restatedev/restate-server-${process.platform}-${process.arch}/bin/restate-server`;
	const env = {
		...process.env,
		RESTATE_BASE_DIR: directory,
		RESTATE_DISABLE_TELEMETRY: 'true',
		RESTATE_LISTEN_MODE: 'tcp',
		RESTATE_BIND_IP: '127.0.0.1',
		RESTATE_BIND_PORT: `${node}`,
		RESTATE_INGRESS__BIND_PORT: `${ingress}`,
		RESTATE_ADMIN__BIND_PORT: `${admin}`,
	};
	const child = spawnWithUs([fileURLToPath(import.meta.resolve(script)), '--no-logo'], {
		env,
		stdio: ['ignore', 'ignore', 'inherit'],
	});
	await whenResponding(admin, '/health', START_LIMIT_MS, { status: 200 });
	await whenResponding(ingress, '/restate/health', START_LIMIT_MS, { status: 200 });
	return child;
}
