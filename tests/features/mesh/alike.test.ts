import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decide, exportMesh, type MeshPolicy, mayConnect } from '@flotilla/mesh';
import { Client, credentials, status } from '@grpc/grpc-js';
import {
	AuthorizationPolicy,
	PeerAuthentication,
} from '@kubernetes-models/istio/security.istio.io/v1';
import * as fc from 'fast-check';
import type { Operation } from 'flotilla/internal';
import { contracts, Products, policy, TestMesh } from './testing-mesh.ts';
import { allows } from './testing-other-meshes.ts';

const callers = ['gateway', 'orders', 'payments'];
const methods = { quote: 'Quote', reQuote: 'ReQuote', where: 'Where' };
const cases = callers.flatMap((from) =>
	Object.entries(methods).map(([operation, method]) => ({
		from,
		operation,
		path: `/products.v1.Products/${method}`,
	})),
);

const caller = fc.constantFrom('*', 'products', ...callers);
const rules = fc.oneof(
	fc.record(
		{
			from: caller,
			to: fc.constantFrom('*', 'products', 'orders'),
			events: fc.constant(true as const),
		},
		{ requiredKeys: ['from', 'to'] },
	),
	fc.record({
		from: caller,
		to: fc.constantFrom('*', 'products'),
		operations: fc.subarray(Object.keys(methods), { minLength: 1 }),
	}),
);
const policies = fc
	.tuple(fc.array(rules, { maxLength: 5 }), fc.integer({ min: 0, max: 5 }))
	.map(([allow, lot]): MeshPolicy => structuredClone({ ...policy, allow, enforce: lot !== 3 }));

test('each export decides as the library does, and by service on the transport', async () => {
	await fc.assert(
		fc.property(policies, fc.constantFrom('istio', 'linkerd', 'consul'), (given, to) => {
			const { resources, notes } = exportMesh(given, { to, contracts, namespace: 'shop' });
			assert.match(notes.join(), /sees only bytes/);
			for (const { from, operation, path } of cases) {
				const passes = (port: number, name = from) =>
					allows[to](resources, { from: name, to: 'products', port, path });
				assert.equal(passes(7402), decide(given, from, 'products', operation) !== 'denied');
				assert.equal(passes(7400), !given.enforce || mayConnect(given, from, 'products'));
				assert.equal(passes(7400, 'outsider') || passes(7402, 'outsider'), !given.enforce);
			}
		}),
		{ numRuns: 300 },
	);
});

test('the export for Istio matches its published schemas', async () => {
	await fc.assert(
		fc.property(policies, (given) => {
			for (const resource of exportMesh(given, { to: 'istio', contracts, namespace: 'shop' })
				.resources) {
				assert.ok(PeerAuthentication.is(resource) || AuthorizationPolicy.is(resource));
				const Model = PeerAuthentication.is(resource) ? PeerAuthentication : AuthorizationPolicy;
				new Model(resource as never).validate();
			}
		}),
		{ numRuns: 20 },
	);
	assert.throws(() => new AuthorizationPolicy({ spec: { action: 'PERMIT' as never } }).validate());
});

test('the transport and the gRPC server decide as `decide` does', async () => {
	await using mesh = await TestMesh.open();
	await mesh.run('products');
	const fleet = await mesh.run(callers.join());
	const clients = new Map<string, Client>();
	for (const from of callers) {
		const { tls, snapshot } = (await mesh.member(from)).plane;
		const [authority, key, certificate] = [tls.authority, tls.privateKey, tls.certificate].map(
			(pem = '') => Buffer.from(pem),
		);
		const client = new Client(
			`127.0.0.1:${snapshot.instances[0]?.httpsPort}`,
			credentials.createSsl(authority, key, certificate),
			{
				'grpc.ssl_target_name_override': 'products.shop.internal',
				'grpc.enable_http_proxy': 0,
			},
		);
		clients.set(
			from,
			mesh.adopt(client, () => client.close()),
		);
	}
	await fc.assert(
		fc.property(policies, async (given) => {
			await mesh.change(given);
			for (const { from, operation, path } of cases) {
				const overTransport = await fleet
					.invoke(
						Products.operations.get(operation) as Operation,
						undefined,
						from === 'gateway' ? {} : { peer: from },
					)
					.then(
						() => undefined,
						({ code }) => code,
					);
				const overGrpc = await new Promise((resolve) => {
					clients.get(from)?.makeUnaryRequest(
						path,
						() => Buffer.alloc(0),
						String,
						{},
						(error) => resolve(error?.code),
					);
				});
				const isRejected = decide(given, from, 'products', operation) === 'denied';
				assert.deepEqual(
					[overTransport, overGrpc],
					isRejected ? ['FLOTILLA_FORBIDDEN', status.PERMISSION_DENIED] : [undefined, undefined],
				);
			}
		}),
		{ numRuns: 20, endOnFailure: true },
	);
});
