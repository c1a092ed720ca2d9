import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { openShop } from '@shop/app';
import { testAuthority } from '../../../packages/flotilla/src/node/testing-certificates.ts';
import { noBrowser, openBrowser } from '../browser/testing-browser.ts';
import { somebody } from '../browser/testing-storefront.ts';
import { ReflectingClient } from './testing-grpc.ts';

const { FLOTILLA_GRPCIO: python = '', FLOTILLA_GRPCURL: grpcurl = '' } = process.env;
const skip = noBrowser || (!(python && grpcurl) && 'needs the engines grpcio and grpcurl');

/** Sends encoded messages: field 1 is the sku. */
const script = `
import grpc, sys
channel = grpc.secure_channel(sys.argv[1], grpc.ssl_channel_credentials(sys.argv[2].encode()))
get = channel.unary_unary('/products.v1.Products/Get')
print(get(b'\\n\\x07COF-001')[:9])
try:
    get(b'\\n\\x04none')
except grpc.RpcError as error:
    print(error.code().name)
`;

const outputOf = async (file: string, ...args: string[]) =>
	(await promisify(execFile)(file, args)).stdout;

test('clients of gRPC in JavaScript, Python and Go call the shop on the TLS port of its storefront', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const directory = opened.adopt(await mkdtemp(join(tmpdir(), 'one-port-')), (path) =>
		rm(path, { recursive: true }),
	);
	const servers = testAuthority();
	const { authority } = servers;
	const { certificate, privateKey } = servers.issue('DNS:localhost');
	const [tls, trusted] = [join(directory, 'shop.pem'), join(directory, 'authority.pem')];
	await writeFile(tls, `${certificate}\n${privateKey}`);
	await writeFile(trusted, authority);
	const settings = {
		port: 0,
		dataDir: join(directory, 'data'),
		tls: { certificate: tls, privateKey: tls },
		logLevel: 'error',
	} as const;
	const url = opened.use(await openShop(settings)).url.replace('127.0.0.1', 'localhost');
	const { host } = new URL(url);
	const { page } = opened.use(await opened.use(await openBrowser()).open(url));

	using client = await ReflectingClient.open(url, ['users.v1.Users'], authority);
	const { name, ...account } = somebody();
	await client.call('users.v1.Users/Register', { name, ...account });
	const { token } = (await client.call('users.v1.Users/SignIn', account)) as { token: string };

	assert.equal(
		await outputOf(python, '-c', script, host, authority),
		"b'\\n\\x07COF-001'\nNOT_FOUND\n",
	);

	const flags = [
		'-cacert',
		trusted,
		'-H',
		`authorization: Bearer ${token}`,
		'-H',
		'prefer: wait=30',
	];
	const go = async (method: string, input: unknown) =>
		JSON.parse(await outputOf(grpcurl, ...flags, '-d', JSON.stringify(input), host, method));
	// Go checks the descriptors of all services as strictly as protoc does.
	assert.match(await outputOf(grpcurl, ...flags, host, 'describe'), /rpc Place /);
	assert.deepEqual(await go('grpc.health.v1.Health/Check', { service: 'orders.v1.Orders' }), {
		status: 'SERVING',
	});
	const order = await go('orders.v1.Orders/Place', { lines: [{ sku: 'COF-001', quantity: 1 }] });
	assert.equal(order.status, 'confirmed');
	await assert.rejects(
		go('products.v1.Products/Get', { sku: 'none' }),
		/Code: NotFound.*"sku": "none"/s,
	);

	const { items } = await go('products.v1.Products/Search', { limit: 1 });
	await page.getByText(items[0].name).first().waitFor();
	assert.equal(
		await page.evaluate("performance.getEntriesByType('navigation')[0].nextHopProtocol"),
		'h2',
	);
});
