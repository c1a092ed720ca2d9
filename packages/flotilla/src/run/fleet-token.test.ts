import assert from 'node:assert/strict';
import { chmod, mkdir, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { rawCall } from '../call/testing-request.ts';
import { contract } from '../contract/contract.ts';
import { type FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { type Endpoint, type Registry, staticRegistry } from '../host/registry.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { frameKind } from '../transport/frame.ts';
import {
	connectRaw,
	enterRaw,
	listenRaw,
	rawNonce,
	rawToken,
} from '../transport/testing-raw-peer.ts';
import type { Fleet } from './fleet.ts';
import { run } from './run.ts';

const Said = z.object({ text: z.string() });
const Greeter = contract('greeter', {
	version: 1,
	queries: {
		hello: { output: Said },
		secret: { output: Said, http: 'GET /secret', auth: 'operator' },
	},
});
const Porter = contract('porter', { version: 1, queries: { ask: { output: Said } } });
const greeter = service(Greeter, () => ({
	queries: { hello: () => ({ text: 'hello' }), secret: () => ({ text: 'secret' }) },
}));
const porter = service(Porter, { needs: { greeter: Greeter } }, ({ call }) => ({
	queries: { ask: () => call.greeter.secret() },
}));
const tested = app('tested', [greeter, porter]);

interface Place {
	readonly directory: string;
	readonly start: (name: string, more?: { registry?: Registry; token?: string }) => Promise<Fleet>;
}

/** Starts processes of one user on one machine. */
async function openPlace(opened: AsyncDisposableStack): Promise<Place> {
	const directory = await mkdtemp(join(tmpdir(), 'fleet-token-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	return {
		directory,
		start: async (name, { registry = staticRegistry({}), token } = {}) =>
			opened.use(
				await run(tested, {
					dataDir: join(directory, `data of ${name}`),
					serve: name === 'caller' ? [] : [name],
					logLevel: 'error',
					transport: {
						registry,
						listen: { host: '127.0.0.1', port: 0 },
						...(token !== undefined && { token }),
					},
					host: { ...nodeHost(), userDirectory: join(directory, 'user') },
				}),
			),
	};
}

test('processes of one user agree on a token, and nobody else gets in', async () => {
	await using opened = new AsyncDisposableStack();
	const { directory, start } = await openPlace(opened);
	const endpoints: Endpoint[] = [];
	const registry: Registry = { instancesOf: () => endpoints };
	const [server, caller] = await Promise.all([start('greeter'), start('caller', { registry })]);
	endpoints.push(server.address as Endpoint);
	assert.deepEqual(await caller.client(Greeter).hello(), { text: 'hello' });

	const file = join(directory, 'user/tested/fleet-token');
	assert.match(await readFile(file, 'utf8'), /^(?:flotilla-loopback-[0-9a-f]{64}\n){1,2}$/);
	assert.equal((await stat(file)).mode & 0o777, 0o600);
	using attacker = await connectRaw(server.address as Endpoint);
	await attacker.next();
	attacker.send([frameKind.hello, 0, { wire: 2, instance: 'raw', nonce: rawNonce() }]);
	assert.match((await attacker.next())?.body ?? '', /FLOTILLA_UNAUTHENTICATED/);
});

test('an attacker on the port of a dead instance cannot relay a handshake to a live one', async () => {
	// The caller connects again until it has closed.
	await using listening = new AsyncDisposableStack();
	const attacker = await listenRaw(listening);
	await using opened = new AsyncDisposableStack();
	const { start } = await openPlace(opened);
	const server = await start('greeter');
	const registry = staticRegistry({ greeter: [{ host: attacker.host, port: attacker.port }] });
	const caller = await start('caller', { registry });
	caller
		.client(Greeter)
		.hello(undefined, { timeoutMs: 1_000 })
		.catch(() => {});
	using victim = await attacker.accept();
	using target = await connectRaw(server.address as Endpoint);
	victim.send([frameKind.greeting, 0, (await target.next())?.body]);
	target.send([frameKind.hello, 0, (await victim.next())?.body]);
	assert.match((await target.next())?.body ?? '', /FLOTILLA_UNAUTHENTICATED/);
});

test('a token is not kept in a directory that other users share', async () => {
	await using opened = new AsyncDisposableStack();
	const { directory, start } = await openPlace(opened);
	const shared = join(directory, 'user/tested');
	await mkdir(shared, { recursive: true });
	await writeFile(join(shared, 'other'), '');
	await chmod(shared, 0o777);
	await assert.rejects(start('greeter'), { code: 'FLOTILLA_DISK_DENIED' });
});

test('a generated token is for one machine only', async () => {
	await using opened = new AsyncDisposableStack();
	const { directory } = await openPlace(opened);
	const starting = run(tested, {
		dataDir: join(directory, 'data'),
		transport: { registry: staticRegistry({}), listen: { host: '0.0.0.0', port: 0 } },
	});
	await assert.rejects(starting, (error) => isFlotillaError(error, 'FLOTILLA_CONFIGURATION'));
});

test('the scopes of a user are checked where the operation runs', async () => {
	await using opened = new AsyncDisposableStack();
	const { start } = await openPlace(opened);
	const server = await start('greeter', { token: rawToken });
	const registry = staticRegistry({ greeter: [server.address as Endpoint] });
	const caller = await start('porter', { registry, token: rawToken });
	const codeOf = (fleet: Fleet, scopes: readonly string[]): Promise<string> => {
		const principal = { subject: 'ada', issuer: 'test', scopes };
		return fleet
			.client(Greeter, { principal })
			.secret()
			.then(
				({ text }) => text,
				({ code }: FlotillaError) => code,
			);
	};
	for (const fleet of [server, caller]) {
		assert.equal(await codeOf(fleet, ['operator']), 'secret');
		assert.equal(await codeOf(fleet, ['user']), 'FLOTILLA_FORBIDDEN');
		// Scripts and services of the fleet may call each other.
		assert.deepEqual(await fleet.client(Greeter).secret(), { text: 'secret' });
	}
	assert.deepEqual(await caller.client(Porter).ask(), { text: 'secret' });

	// A gateway with an older contract accepts guests.
	using gateway = await enterRaw(server.address as Endpoint);
	const request = { to: 'greeter@1/secret' };
	gateway.send([frameKind.request, 1, rawCall(request)]);
	assert.match((await gateway.next())?.body ?? '', /FLOTILLA_UNAUTHENTICATED/);
	gateway.send([frameKind.request, 2, rawCall({ ...request, from: 'porter', internal: true })]);
	assert.match((await gateway.next())?.body ?? '', /FLOTILLA_FORBIDDEN/);
});
