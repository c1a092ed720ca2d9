import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service, stream } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { gateway } from './gateway.ts';
import { resumableText } from './resumption.ts';

const Letter = z.object({ to: z.string() });

async function openMailbox(opened: AsyncDisposableStack, resume: string) {
	const Mailbox = contract('mailbox', {
		version: 1,
		queries: {
			mine: {
				input: z.object({ token: z.string().optional() }),
				output: stream(z.object({ token: z.string(), data: Letter })),
				http: { route: 'GET /letters', resume },
				auth: 'user',
			},
		},
		commands: { post: { input: Letter } },
		events: { posted: { data: Letter, key: 'to' } },
	});
	const mailbox = service(Mailbox, { migrations: [] }, ({ tx, events }) => ({
		queries: {
			mine: ({ token }, { principal }) =>
				events({ from: token === undefined ? 'start' : { token }, key: principal?.subject ?? '' }),
		},
		commands: { post: (letter) => tx((t) => t.emit.posted(letter)) },
	}));
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'resume-')));
	const fleet = opened.use(await run(app('post', [mailbox]), { dataDir: path, logLevel: 'error' }));
	const auth = async (subject: string) => ({ subject, issuer: 'test', scopes: ['user'] });
	const { url } = opened.use(await gateway(fleet, { port: 0, auth }));
	return { url: `${url}/v1/letters`, post: fleet.client(Mailbox).post };
}

test('a client resumes after its last event, and gets only its own', async () => {
	await using opened = new AsyncDisposableStack();
	const { url, post } = await openMailbox(opened, 'token');
	const resume = (id: string) =>
		fetch(`${url}?token=mailbox:0`, {
			headers: { authorization: 'Bearer ada', 'last-event-id': id },
		});
	for (const to of ['ada', 'bob', 'ada']) await post({ to });
	const peek = (await resume('mailbox:0')).body?.pipeThrough(new TextDecoderStream()).getReader();
	const [, epoch] = /id: mailbox:1(\S+)/.exec((await peek?.read())?.value ?? '') ?? [];
	await peek?.cancel();
	const response = await resume(`mailbox:1${epoch}`);
	for (const to of ['bob', 'ada']) await post({ to });
	let text = '';
	for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
		text += chunk;
		if (text.includes('mailbox:5') && text.endsWith('\n\n')) break;
	}
	const event = (id: string) => `id: ${id}\ndata: {"token":"${id}","data":{"to":"ada"}}\n\n`;
	assert.equal(text, event(`mailbox:3${epoch}`) + event(`mailbox:5${epoch}`));
	assert.equal((await fetch(url, { headers: { 'last-event-id': 'mailbox:1' } })).status, 401);
	for (const forged of ['nonsense', `mailbox:99${epoch}`, 'payments:1']) {
		assert.match(await (await resume(forged)).text(), /FLOTILLA_POSITION_INVALID/);
	}
});

test('a gateway rejects a `resume` that names no token', async () => {
	await using opened = new AsyncDisposableStack();
	await assert.rejects(openMailbox(opened, 'data'), { code: 'FLOTILLA_CONTRACT_INVALID' });
});

test('a token cannot smuggle an event into the stream', () => {
	assert.throws(() => resumableText({ at: '1\ndata: {}' }, 'at'), {
		code: 'FLOTILLA_OUTPUT_INVALID',
	});
});
