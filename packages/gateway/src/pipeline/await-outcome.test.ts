import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { FlotillaError } from 'flotilla';
import { OutcomeAdmission } from 'flotilla/internal';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { OperationPipeline } from './operation-pipeline.ts';

let gateway: TestGateway;
before(async () => {
	gateway = await openTestGateway();
});
after(() => gateway[Symbol.asyncDispose]());

interface Started {
	readonly response: Response;
	readonly job: { readonly id: string; readonly status: string; readonly steps: number };
}

async function start(id: string, headers: Record<string, string> = {}): Promise<Started> {
	const response = await gateway.fetch('/v1/jobs', {
		method: 'POST',
		headers: {
			authorization: 'Bearer user-token-ada',
			'content-type': 'application/json',
			...headers,
		},
		body: JSON.stringify({ id }),
	});
	return { response, job: (await response.json()) as Started['job'] };
}

test('without a wait, a command returns its first result immediately', async () => {
	const { response, job } = await start('at-once');
	assert.equal(response.status, 201);
	assert.deepEqual(job, { id: 'at-once', status: 'pending', steps: 0 });
	assert.equal(response.headers.get('preference-applied'), null);
});

test('a client that waits gets the outcome as soon as it is known', async () => {
	const started = start('finishes', { prefer: 'wait=30' });
	// The watch is open once it has shown the first state; moving on before that is seen as well.
	await jobExists('finishes');
	await gateway.advance('finishes', false);
	await gateway.advance('finishes', true);
	const { response, job } = await started;
	assert.deepEqual(job, { id: 'finishes', status: 'done', steps: 2 });
	assert.equal(response.headers.get('preference-applied'), 'wait=30');
	assert.equal(response.status, 201);
});

test('a client whose wait times out gets the newest result', async () => {
	const started = start('slow', { prefer: 'wait=1' });
	await jobExists('slow');
	await gateway.advance('slow', false);
	const { response, job } = await started;
	assert.deepEqual(job, { id: 'slow', status: 'pending', steps: 1 });
	assert.equal(response.headers.get('preference-applied'), 'wait=1');
});

test('a wait above 30 seconds counts as 30, and an invalid one is ignored', async () => {
	const capped = start('capped', { prefer: 'wait=600' });
	await jobExists('capped');
	await gateway.advance('capped', true);
	assert.equal((await capped).response.headers.get('preference-applied'), 'wait=30');
	const { response, job } = await start('ignored', { prefer: 'wait=soon, respond-async' });
	assert.equal(job.status, 'pending');
	assert.equal(response.headers.get('preference-applied'), null);
});

test('a repeated idempotency key gets the current state, and runs nothing again', async () => {
	const key = { 'idempotency-key': '"once-1"' };
	gateway.handlers.ran.length = 0;
	assert.equal((await start('again', key)).job.steps, 0);
	await gateway.advance('again', false);
	assert.deepEqual((await start('again', { ...key, prefer: 'wait=0' })).job, {
		id: 'again',
		status: 'pending',
		steps: 1,
	});
	await gateway.advance('again', true);
	const { response, job } = await start('again', { 'idempotency-key': 'once-1' });
	assert.deepEqual(job, { id: 'again', status: 'done', steps: 2 });
	assert.equal(response.status, 201);
	assert.deepEqual(gateway.handlers.ran, ['start']);
});

test('the same idempotency key with another input is rejected', async () => {
	const key = { 'idempotency-key': 'once-2' };
	await start('first', key);
	const { response, job } = await start('second', key);
	assert.equal(response.status, 422);
	assert.equal((job as unknown as { code: string }).code, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED');
});

test('a declared error is returned without waiting, and again for its key', async () => {
	const key = { 'idempotency-key': 'once-3', prefer: 'wait=30' };
	await start('unique');
	for (const attempt of [1, 2]) {
		const { response } = await start('unique', key);
		assert.equal(response.status, 409, `attempt ${attempt}`);
		assert.equal(response.headers.get('preference-applied'), null);
	}
});

test('two principals can use the same key', async () => {
	const key = { 'idempotency-key': 'once-4' };
	await start('mine', key);
	const bob = { ...key, authorization: 'Bearer user-token-bob' };
	assert.equal((await start('theirs', bob)).response.status, 201);
});

test('a command that would get no place among the outcomes is rejected before its body', async (t) => {
	const rejection = new FlotillaError('FLOTILLA_OVERLOADED', 'It would wait too long.');
	t.mock.method(OutcomeAdmission.prototype, 'rejectionOf', () => rejection);
	using connection = await gateway.connect();
	connection.write(
		'POST /v1/jobs HTTP/1.1\r\nhost: a\r\nauthorization: Bearer user-token-ada\r\ncontent-type: application/json\r\ncontent-length: 20\r\n\r\n',
	);
	assert.equal((await connection.response()).status, 503);
});

test('a malformed command is shed like any other request when the process has no time', async (t) => {
	const rejection = new FlotillaError('FLOTILLA_OVERLOADED', 'It would wait too long.');
	const send = async () => {
		const headers = { authorization: 'Bearer user-token-ada', 'content-type': 'application/json' };
		return (await gateway.fetch('/v1/jobs', { method: 'POST', headers, body: '{"id":' })).status;
	};
	assert.equal(await send(), 400);
	t.mock.method(OperationPipeline.prototype, 'awaitTurn', () => Promise.reject(rejection));
	assert.equal(await send(), 503);
});

test('a repeated command gives up its place while it waits for the outcome', async (t) => {
	const key = { 'idempotency-key': 'once-5' };
	await start('repeated', key);
	const withdrawn = Promise.withResolvers<void>();
	const place = { waitedMs: 0, leave: () => {}, withdraw: withdrawn.resolve };
	t.mock.method(OutcomeAdmission.prototype, 'enter', () => place);
	const repeated = start('repeated', { ...key, prefer: 'wait=10' });
	await withdrawn.promise;
	await gateway.advance('repeated', true);
	assert.equal((await repeated).job.status, 'done');
});

/** Follows a job's events until it has been written. */
async function jobExists(id: string): Promise<void> {
	for (;;) {
		const response = await gateway.fetch(`/v1/jobs/${id}/events`, {
			headers: { authorization: 'Bearer user-token-ada' },
		});
		await response.body?.cancel();
		if (response.status === 200) return;
		assert.equal(response.status, 404);
	}
}
