import assert from 'node:assert/strict';
import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { after, test } from 'node:test';
import { adminClient, connectAdmin, describeFailure, ProcessesAdmin } from 'flotilla/admin';
import { meshFetch, nodeHost } from 'flotilla/engine';
import type { Fleet } from 'flotilla/run';
import { ended, startWith } from '../../../packages/cli/src/sim/testing-command.ts';
import { newAuthority } from '../../../packages/mesh/src/identity/certificates.ts';
import { TestMesh } from './testing-mesh.ts';

const mesh = await TestMesh.open();
after(() => mesh.disposeAsync());
const adminToken = 'a-secret-of-the-operators';

/** Clients come from 127.0.0.1, so for this address they are on another machine. */
const operations = { host: '127.0.0.2', port: 0 };
// Only a process on the default host opens its port.
const real = { host: undefined as never, logLevel: 'error', operations } as const;
const portOf = ({ operationsUrl = '' }: Fleet): string => new URL(operationsUrl).host;

const products = await mesh.run('products', { ...real, adminToken });
const second = await mesh.run('gateway-2', { ...real, adminToken });
const gateway = await mesh.run('gateway', {
	...real,
	adminToken,
	adminGateways: async () => [portOf(second)],
});
const { authority = '' } = (await mesh.member('erp')).plane.tls;

async function listed(fleet: Fleet, authorities?: string): Promise<string> {
	const fetch = authorities === undefined ? undefined : meshFetch(() => authorities);
	const app = connectAdmin({ url: portOf(fleet), token: adminToken, fetch });
	return adminClient(ProcessesAdmin, app)
		.list({})
		.then(
			({ items, failures }) => `${items.length} processes. ${failures.map(describeFailure).join()}`,
			({ message }: Error) => message,
		);
}

test('operators and gateways reach a gateway by the certificates of the mesh', async () => {
	assert.match(await listed(gateway, authority), /^3 processes/);
});

test('the operator token does not count in plain text from another machine, and health stays open', async () => {
	assert.match(await listed(gateway), /need TLS/);
	for (const path of ['health/live', 'metrics'])
		assert.equal((await fetch(`${gateway.operationsUrl}/${path}`)).status, 200);
});

test('the operator token counts in plain text through a tunnel', async () => {
	const local = { ...real, operations: { host: '127.0.0.1', port: 0 }, adminToken };
	assert.match(await listed(await mesh.run('gateway-3', local)), /^2 processes/);
});

test('the operator token is sent to no service, and to no process of another mesh', async () => {
	assert.match(await listed(products, authority), /is no gateway/);
	const other = newAuthority('shop.internal', nodeHost().clock.wallMs());
	assert.match(await listed(gateway, other.certificate), /does not respond: .*certificate/);
});

test('a command uses the authorities in FLOTILLA_MESH_AUTHORITIES', async () => {
	const file = `${mesh.directory}/authorities.pem`;
	await writeFile(file, authority);
	const variables = { FLOTILLA_ADMIN_TOKEN: adminToken, FLOTILLA_MESH_AUTHORITIES: file };
	const args = ['status', '--address', portOf(gateway)];
	const { stdout, stderr } = await ended(startWith({ cwd: mesh.directory, variables }, ...args));
	assert.match(stdout, /products/, stderr);
});

test('connections that send nothing, half a handshake or garbage harm no other', async () => {
	const [host = '', port] = portOf(gateway).split(':');
	for (const bytes of [[], [22], [22, 3, 1, 0, 2, 9, 9], [0, 1, 2]]) {
		const socket = connect(Number(port), host).on('error', () => {});
		await once(socket.end(Buffer.from(bytes)).resume(), 'close');
	}
	assert.match(await listed(gateway, authority), /^3 processes/);
});
