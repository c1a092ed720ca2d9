import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { Console } from '@flotilla/console/contract';
import { type Config, serve } from '@flotilla/server';
import { app, contract, service } from 'flotilla';
import { adminClient, connectAdmin, JobsAdmin, ProcessesAdmin } from 'flotilla/admin';
import { httpClient } from 'flotilla/client';
import { replicated } from 'flotilla/replication';
import { run, staticRegistry } from 'flotilla/run';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { flotilla } from '../../../packages/cli/src/sim/testing-command.ts';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { testAuthority } from '../../../packages/flotilla/src/node/testing-certificates.ts';
import { found } from './testing-troubled-app.ts';

const Books = contract('books', { version: 1, commands: { closeYear: {} } });
const office = app('office', [
	service(Books, { migrations: [] }, () => ({
		commands: { closeYear: () => {} },
		schedules: { closeYear: { cron: '0 0 1 1 *', timeZone: 'UTC' } },
	})),
]);

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const { path: directory } = opened.use(await mkdtempDisposable(join(tmpdir(), 'remote-fleet-')));
const token = 'a-secret-of-this-test';
const adminToken = 'a-secret-of-the-operators';
const { first = '', second = '', listen = '' } = await freeAddresses(['first', 'second', 'listen']);

/** Starts a process that shares no directory with the others. A token of its users is `SUBJECT/SCOPE`, with a dot for a colon. */
async function start(machine: string, own: Config) {
	const { hostname: host, port } = new URL(`http://${listen}`);
	const registry = staticRegistry({ books: [{ host, port: Number(port) }] });
	const verifier = () => async (given: string) => {
		const [subject = '', scope] = given.split('/');
		return scope ? { subject, issuer: 'office', scopes: [scope.replace('.', ':')] } : undefined;
	};
	const config: Config = {
		app: office,
		dataDir: join(directory, machine, 'data'),
		port: 0,
		logLevel: 'error',
		transport: { token, registry, listen, instance: machine, release: '1.4.0' },
		adminToken,
		adminGateways: [first, second],
		auth: { verifier },
	};
	return opened.use(await serve({ ...config, ...own }, { environment: {} }));
}

const books = await start('books', { serve: ['books'] });
const firstGateway = await start('first', { serve: [], operations: first });
const secondGateway = await start('second', { serve: [], operations: second });

const { authority, issue } = testAuthority();
const { certificate, privateKey } = issue('IP:127.0.0.1');
setDefaultCACertificates([authority]);
await writeFile(join(directory, 'crt'), certificate);
await writeFile(join(directory, 'key'), privateKey);
const COLLECT = ['collect', '--port=0', '--data=console', '--tls-certificate=crt'];
const variables = { FLOTILLA_ADMIN_ADDRESS: first, FLOTILLA_ADMIN_TOKEN: adminToken };
const collect = opened.use(
	new RunningCommand({ directory, variables }, ...COLLECT, '--tls-private-key=key'),
);
const baseUrl = await collect.says('stdout', /Console +(https:\S+)/);
const signedIn = (given: string) => httpClient(Console, { baseUrl, token: () => given });
const viewer = signedIn('grace/console.viewer');

async function statusOfSignIn(): Promise<number> {
	const headers = { authorization: 'Bearer grace/console.viewer' };
	return (await fetch(`${baseUrl}/api/v1/session`, { headers })).status;
}

test('with a certificate the console serves only HTTPS, and its port still takes OTLP', async () => {
	const plain = baseUrl.replace('https:', 'http:');
	assert.equal((await fetch(`${baseUrl}/api/v1/fleet`)).status, 401);
	await assert.rejects(fetch(`${plain}/api/v1/fleet`));
	const otlp = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{}' };
	assert.equal((await fetch(`${plain}/v1/logs`, otlp)).status, 200);
	const { code, stderr } = await flotilla(directory, ...COLLECT, '--tls-private-key=crt');
	assert.equal(code, 2);
	assert.match(stderr, /not a certificate and its key/);
});

test("the app's verifier decides the role, and the audit log names its subject", async () => {
	await assert.rejects(signedIn('forged').session({}), { code: 'FLOTILLA_UNAUTHENTICATED' });
	await assert.rejects(signedIn('eve/operator').session({}), { code: 'FLOTILLA_FORBIDDEN' });
	const { id } = await found(
		() => viewer.jobs({}),
		({ rows }) => rows[0],
	);
	const retry = { confirm: true, service: 'books', id, action: 'retry' } as const;
	await assert.rejects(viewer.decideJob(retry), { code: 'FLOTILLA_FORBIDDEN' });
	const operator = signedIn('ada/console.operator');
	await operator.decideJob(retry);
	const { rows } = await operator.audit({});
	assert.deepEqual(
		rows.map(({ subject, outcome }) => `${subject} ${outcome}`),
		['ada done'],
	);
});

test('the console and each process see all gateways, and name one that has stopped', async () => {
	const { processes } = await found(
		() => viewer.fleet({}),
		(fleet) => fleet.processes.filter(({ health }) => health?.ready).length === 3 && fleet,
	);
	assert.deepEqual(
		processes.map(({ version }) => version),
		['1.4.0', '1.4.0', '1.4.0'],
	);
	assert.equal((await adminClient(ProcessesAdmin, books.fleet).list({})).items.length, 3);

	await secondGateway.close();
	assert.partialDeepStrictEqual((await viewer.fleet({})).unreachable, [
		{ name: `gateway (${second})` },
	]);
	const any = connectAdmin({
		url: second,
		token: adminToken,
		resolve: async () => [second, first],
	});
	const failures = [{ process: second }];
	assert.partialDeepStrictEqual(await adminClient(ProcessesAdmin, any).list({}), {
		failures,
		isComplete: false,
	});
	assert.partialDeepStrictEqual(await adminClient(JobsAdmin, any).list({}), {
		failures,
		isComplete: true,
	});
});

test('at most 32 tokens wait for the app', async () => {
	const [full, released] = [Promise.withResolvers<void>(), Promise.withResolvers<undefined>()];
	let waiting = 0;
	const auth = () => {
		if (++waiting === 32) full.resolve();
		return released.promise;
	};
	await firstGateway.gateway?.reconfigure({ auth });
	const admitted = Promise.all(Array.from({ length: 32 }, statusOfSignIn));
	await Promise.race([full.promise, admitted]);
	assert.equal(await statusOfSignIn(), 503);
	released.resolve(undefined);
	assert.deepEqual([...new Set(await admitted)], [401]);
});

test("sign-in follows a changed verifier, and the console's own token works without the app", async () => {
	await firstGateway.gateway?.reconfigure({ auth: async () => undefined });
	await assert.rejects(viewer.session({}), { code: 'FLOTILLA_UNAUTHENTICATED' });
	await firstGateway.close();
	assert.equal(await statusOfSignIn(), 503);
	const own = await readFile(join(directory, 'console/telemetry/console-token'), 'utf8');
	const { unreachable } = await signedIn(own.trim()).fleet({});
	assert.match(String(unreachable[0]?.reason), /does not respond/);
});

test('a member that was lost before another one started is named there', async () => {
	const members = await freeAddresses(['a', 'b', 'c']);
	const startMember = async (member: string) =>
		opened.use(
			await run(office, {
				dataDir: join(directory, member, 'data'),
				logLevel: 'error',
				transport: { token },
				databases: replicated({ member, members }),
			}),
		);
	const [a, , c] = await Promise.all(['a', 'b', 'c'].map(startMember));
	await c?.close();
	await a?.close();
	const { list } = adminClient(ProcessesAdmin, await startMember('a'));
	await found(
		() => list({}),
		({ items, failures }) => items.length === 2 && failures[0]?.process === 'c',
	);
});
