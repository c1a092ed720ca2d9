import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, contract, service } from 'flotilla';
import { adminClient, connectAdmin, ProcessesAdmin } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { checkOptions } from 'flotilla/internal/run';
import { replicated } from 'flotilla/replication';
import {
	type Address,
	type Fleet,
	type RunOptions,
	run,
	type TransportOptions,
} from 'flotilla/run';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { testAuthority } from '../../../packages/flotilla/src/node/testing-certificates.ts';
import { SecretVolume } from '../../../packages/flotilla/src/node/testing-secret-volume.ts';
import { frameKind } from '../../../packages/flotilla/src/transport/frame.ts';
import {
	connectRaw,
	enterRaw,
	listenRaw,
	nonceIn,
	rawNonce,
	rawProof,
	rawToken,
} from '../../../packages/flotilla/src/transport/testing-raw-peer.ts';
import { scratch, until } from '../telemetry/testing-telemetry.ts';

const [OLD, NEW] = ['the-old-token-0123456789', 'the-new-token-0123456789'];
const Notes = contract('notes', { version: 1, commands: { add: {} } });
const notes = service(Notes, { migrations: [] }, ({ tx }) => ({
	commands: { add: () => sleep(500).then(() => tx(() => {})) },
}));
const desk = app('desk', [notes]);

/** Starts processes that find each other. */
function openPlace() {
	const opened = new AsyncDisposableStack();
	const directory = opened.use(scratch()).path;
	const endpoints: Address[] = [];
	const registry = { instancesOf: () => [...endpoints] };
	const messages: string[] = [];
	const logs = {
		write: (one: { message: string }) => void messages.push(one.message),
		flush: async () => {},
	};
	const host = { ...nodeHost(), logs };
	const start = async (options: Partial<RunOptions>) =>
		opened.use(await run(desk, { dataDir: `${directory}/${randomUUID()}`, ...options }));
	return {
		directory,
		endpoints,
		host,
		start,
		server: async (trust: TransportOptions) => {
			const listen = { host: '127.0.0.1', port: 0 };
			const fleet = await start({ host, transport: { ...trust, registry, listen } });
			endpoints.push(fleet.address as Address);
			return fleet;
		},
		caller: (trust: TransportOptions) =>
			start({ host, serve: [], transport: { ...trust, registry } }),
		/** Waits until changed secrets have had this outcome so often in all. */
		secrets: (outcome: 'in use' | 'rejected', count: number) =>
			until(() => messages.filter((one) => one.includes(`secret is ${outcome}`)).length >= count),
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}

/** Keeps a call of each caller in flight during `work`, and rejects if one fails. */
async function whileCalling(callers: readonly Fleet[], work: () => Promise<void>): Promise<void> {
	let isDone = false;
	const calling = callers.map(async (caller) => {
		while (!isDone) await caller.client(Notes).add();
		await caller.client(Notes).add();
	});
	await Promise.all([...calling, work().finally(() => (isDone = true))]);
}

describe('a rotation', { concurrency: true, timeout: 120_000 }, () => {
	test('by restarts fails no call, from old to new processes or back', async () => {
		await using place = openPlace();
		const both = await place.caller({ token: `${NEW},${OLD}` });
		let server = await place.server({ token: OLD });
		for (const [token, other] of [
			[`${NEW},${OLD}`, OLD],
			[NEW, NEW],
		] as const) {
			const callers = [both, await place.caller({ token: other })];
			for (const caller of callers) await caller.client(Notes).add();
			await whileCalling(callers, async () => {
				const before = server;
				server = await place.server({ token });
				await before.close();
				place.endpoints.shift();
			});
		}
		const late = await place.caller({ token: `${OLD},${rawToken}` });
		await assert.rejects(late.client(Notes).add(), /FLOTILLA_UNAUTHENTICATED/);
	});

	test('proves the oldest token to a listener that knows no lists', async () => {
		await using listening = new AsyncDisposableStack();
		const { host, port, accept } = await listenRaw(listening);
		await using place = openPlace();
		place.endpoints.push({ host, port });
		const caller = await place.caller({ token: `${NEW},${rawToken}` });
		caller
			.client(Notes)
			.add(undefined, { timeoutMs: 3_000 })
			.catch(() => {});
		using peer = await accept();
		const nonce = rawNonce();
		peer.send([frameKind.greeting, 0, { wire: 2, instance: 'raw', nonce }]);
		const hello = JSON.parse((await peer.next())?.body ?? '');
		assert.equal(hello.proof, rawProof('client', nonce, hello.nonce));
	});

	test('allows four proofs in a handshake, and no more', async () => {
		await using place = openPlace();
		const server = await place.server({ token: rawToken });
		for (const [others, kind] of [
			[3, frameKind.welcome],
			[4, frameKind.closing],
		]) {
			using peer = await connectRaw(server.address as Address);
			const nonce = rawNonce();
			const otherProofs = Array(others).fill(rawProof('client', nonceIn(await peer.next()), nonce));
			peer.send([frameKind.hello, 0, { wire: 2, instance: 'raw', nonce, proof: '', otherProofs }]);
			assert.equal((await peer.next())?.kind, kind);
		}
	});

	test('by a file fails no call, also among members, and disconnects a thief of the old token', async () => {
		using volume = new SecretVolume({ token: rawToken });
		await using place = openPlace();
		const transport = { token: volume.setting('token') };
		const members = await freeAddresses(['a', 'b', 'c']);
		const group = await Promise.all(
			Object.keys(members).map((member) =>
				place.start({ host: place.host, transport, databases: replicated({ member, members }) }),
			),
		);
		const address = group[0]?.address as Address;
		place.endpoints.push(address);
		using thief = await enterRaw(address);
		await whileCalling([await place.caller(transport), ...group.slice(1)], async () => {
			volume.write('token', `${NEW},\n`);
			await place.secrets('rejected', 4);
			volume.swap({ token: `${NEW},${rawToken}` });
			await place.secrets('in use', 4);
			volume.swap({ token: NEW });
			assert.equal((await thief.next())?.kind, frameKind.draining);
			thief.send([frameKind.ping, 0, '']);
			assert.equal((await thief.next())?.kind, frameKind.pong);
			assert.match((await thief.next())?.body ?? '', /FLOTILLA_UNAUTHENTICATED/);
		});
		const FLOTILLA_MEMBERS = Object.entries(members)
			.map((one) => one.join('='))
			.join();
		const variables = { FLOTILLA_MEMBERS, FLOTILLA_FLEET_TOKEN: transport.token };
		await using command = new RunningCommand({ directory: place.directory, variables }, 'members');
		await command.says('stdout', /leader/);
	});

	test('of certificates and their authority fails no call, and a certificate waits for its key', async () => {
		const [old, next] = [testAuthority(), testAuthority()];
		const renewed = { ...next.issue('IP:127.0.0.1'), authority: next.authority };
		using volume = new SecretVolume({ ...old.issue('IP:127.0.0.1'), authority: old.authority });
		const tls = Object.fromEntries(Object.keys(renewed).map((key) => [key, volume.setting(key)]));
		await using place = openPlace();
		const server = await place.server({ tls });
		const caller = await place.caller({ tls });
		await whileCalling([caller], async () => {
			volume.write('certificate', renewed.certificate);
			await place.secrets('rejected', 2);
			volume.swap(renewed);
			await place.secrets('in use', 2);
			await (await place.caller({ tls: renewed })).client(Notes).add();
			await place.server({ tls: renewed });
			await server.close();
		});
	});

	test('of the operator token reaches the port and the commands', async () => {
		using volume = new SecretVolume({ app: OLD, operator: `${NEW},${OLD}` });
		await using place = openPlace();
		const { operationsUrl: url = '' } = await place.start({
			adminToken: volume.setting('app'),
			logLevel: 'error',
		});
		const accepts = (token: string) =>
			adminClient(ProcessesAdmin, connectAdmin({ url, token }))
				.list({})
				.then(
					({ items }) => items.length > 0,
					() => false,
				);
		const variables = {
			FLOTILLA_ADMIN_ADDRESS: url,
			FLOTILLA_ADMIN_TOKEN: volume.setting('operator'),
		};
		await using command = new RunningCommand({ directory: place.directory, variables }, 'status');
		await command.says('stdout', /notes/);
		volume.swap({ app: `${NEW},${OLD}` });
		await until(() => accepts(NEW));
		assert.ok(await accepts(OLD));
		volume.swap({ app: NEW });
		await until(async () => !(await accepts(OLD)));
		assert.deepEqual([await accepts(NEW), await accepts(volume.setting('app'))], [true, false]);
	});

	test("of the collector's token needs no restart, and an empty file admits no attacker", async () => {
		using volume = new SecretVolume({ token: OLD });
		const variables = { FLOTILLA_TELEMETRY_TOKEN: volume.setting('token') };
		await using command = new RunningCommand(
			{ directory: volume.path, variables },
			'collect',
			'--port=0',
			'--data=data',
		);
		const url = await command.says('stdout', /OTLP +(\S+)\n/);
		const statusOf = async (token: string): Promise<number> => {
			const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
			return (await fetch(`${url}/v1/logs`, { method: 'POST', headers, body: '{}' })).status;
		};
		for (const [token, statuses] of [
			['', [200, 401, 401]],
			[`${NEW},${OLD}`, [200, 200, 401]],
			[NEW, [401, 200, 401]],
		] as const) {
			volume.swap({ token });
			assert.deepEqual(await Promise.all([OLD, NEW, ''].map(statusOf)), statuses);
		}
	});
});

test('a start rejects unusable tokens, and quotes none', async () => {
	using volume = new SecretVolume({
		empty: '\n',
		lines: `${NEW}\n${OLD}\n`,
		shared: `${NEW},${OLD}`,
	});
	const check = (token: string) =>
		checkOptions(desk, {
			adminToken: OLD,
			transport: { token, registry: { instancesOf: () => [] } },
		});
	await check(Array(4).fill('x'.repeat(16)).join());
	for (const [token, reason] of [
		[Array(5).fill(NEW).join(), /at most 4/],
		[`${NEW},${'x'.repeat(15)}`, /at least 16/],
		[`${NEW},${volume.setting('empty')}`, /cannot name a file/],
		['file:relative/to/nothing', /absolute/],
		[volume.setting('missing'), /ENOENT/],
		[volume.setting('empty'), /is empty/],
		[volume.setting('lines'), /several lines/],
		[volume.setting('shared'), /must differ/],
	] as const) {
		await assert.rejects(
			check(token),
			({ message }: Error) => reason.test(message) && !message.includes(NEW),
		);
	}
});
