import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway, link } from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { RawConnection } from '../../../packages/gateway/src/testing-gateway.ts';
import { bytesPerRequest } from './bytes-per-request.ts';

const Key = z.object({ number: z.int32() });
const Note = z.object({ number: z.int32(), text: z.string() }).meta({ id: 'Note' });
const Notes = contract('notes', {
	version: 1,
	queries: { get: { input: Key, output: Note, auth: 'public' } },
});
// Large enough for the budget of responses to charge it.
const text = 'x'.repeat(5_000);
const notes = service(Notes, () => ({ queries: { get: ({ number }) => ({ number, text }) } }));

const query = `query ($number: Int!, $whole: Boolean!) { notesGet(number: $number) { ...parts next { number } } }
	fragment parts on Note { number text @include(if: $whole) }`;

// On a busy machine, admission control would reject a part of the burst.
const limits = { admissionDelayMs: Infinity };

test('a GraphQL request promotes under 300 bytes, with a link and a charged response', async (t) => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'allocation-'));
	await using fleet = await run(app('notes', [notes]), {
		dataDir: data.path,
		logLevel: 'error',
		limits,
	});
	const links = [link('Note.next', Notes, 'get', ({ number }) => ({ number: number + 1 }))];
	await using server = await gateway(fleet, { port: 0, graphql: { links } });
	using opened = new DisposableStack();
	const idle: RawConnection[] = [];
	const request = async (number: number): Promise<void> => {
		const connection = idle.pop() ?? opened.use(await RawConnection.open(server.address.port));
		const body = JSON.stringify({ query, variables: { number, whole: number % 2 === 0 } });
		connection.write(
			`POST /graphql HTTP/1.1\r\nhost: a\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
		);
		const response = await connection.response();
		assert.ok(response.body.endsWith(`"next":{"number":${number + 1}}}}}`), response.body);
		idle.push(connection);
	};
	const bytes = await bytesPerRequest(request, {
		inFlight: 16,
		burst: 500,
		warmUp: 4_000,
		count: 10_000,
	});
	t.diagnostic(JSON.stringify(bytes));
	assert.ok(
		bytes.promoted < 300,
		`${bytes.promoted} bytes of each request reach the old generation`,
	);
});
