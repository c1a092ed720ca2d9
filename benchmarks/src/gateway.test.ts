import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gatewaySubject } from './gateway/gateway-subject.ts';
import { forkServer } from './load/server-child.ts';

for (const method of ['GET', 'POST'] as const) {
	test(`the server of a subject is another process, and keeps its word (${method})`, async () => {
		const server = import.meta.resolve('./gateway/flotilla.ts');
		const subject = await gatewaySubject({ server, method, namesRequests: true });
		try {
			const operations = [7, 8, 9];
			const responses = await Promise.all(operations.map((n) => subject.operate(n)));
			assert.ok(operations.every((n, index) => subject.isRight(n, responses[index] as never)));
			assert.ok(
				!subject.isRight(10, responses[0] as never),
				'a different response counts as wrong',
			);
			assert.equal(await subject.handlerRuns(), 3);
			assert.ok(!subject.processes?.().roots.includes(process.pid));
			await subject.prove?.();
		} finally {
			await subject.close?.();
		}
	});
}

test('the server of the benchmark grpc starts with the lock of its contract', async () => {
	const server = await forkServer(import.meta.resolve('./gateway/flotilla.ts'), 'grpc');
	try {
		assert.equal(await server.handlerRuns(), 0);
	} finally {
		server.stop();
	}
});

test('a variant whose promise is not kept is found', async () => {
	const server = import.meta.resolve('./gateway/node-http.ts');
	const subject = await gatewaySubject({ server, method: 'GET', namesRequests: true });
	try {
		await assert.rejects(async () => subject.prove?.(), /a response has no request id/);
	} finally {
		await subject.close?.();
	}
});
