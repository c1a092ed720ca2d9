import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { adminClient, ProcessesAdmin } from 'flotilla/admin';
import type { Fleet } from 'flotilla/run';
import { TestMesh } from './testing-mesh.ts';

const mesh = await TestMesh.open();
after(() => mesh.disposeAsync());
const adminToken = 'a-secret-of-the-operators';
await mesh.run('products', { adminToken });

/** Returns the error code with which `products` rejects an operation that a process forwards. */
async function rejectionOf(fleet: Fleet): Promise<string | undefined> {
	const { items, failures } = await adminClient(ProcessesAdmin, fleet).list(
		{},
		{ service: 'products' },
	);
	assert.equal(items.length + failures.length, 1);
	return failures[0]?.code;
}

test('in a mesh only a gateway, or a process with the operator token, may forward admin operations', async () => {
	assert.equal(await rejectionOf(await mesh.run('orders')), 'FLOTILLA_FORBIDDEN');
	assert.equal(
		await rejectionOf(await mesh.run('orders-2', { adminToken: `${adminToken}!` })),
		'FLOTILLA_FORBIDDEN',
	);
	assert.equal(await rejectionOf(await mesh.run('orders-3', { adminToken })), undefined);
	const rotating = await mesh.run('orders-4', { adminToken: `${adminToken},${adminToken}!` });
	assert.equal(await rejectionOf(rotating), undefined);
	assert.equal(await rejectionOf(await mesh.run('gateway')), undefined);
});
