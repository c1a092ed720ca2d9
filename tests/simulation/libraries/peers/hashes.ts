// Runs the seeds of its arguments in this order, and prints each with its hash and its failures.

import assert from 'node:assert/strict';
import { simulate, type World } from '@flotilla/simulator';
import * as jose from 'jose';
import { Libraries, mail } from './app.ts';

async function addDoubles(world: World) {
	const { privateKey, publicKey } = await jose.generateKeyPair('RS256');
	const keys = [await jose.exportJWK(publicKey)];
	world.double('https://id.example', () => Response.json({ keys }));

	const objects = new Map<string, string>();
	world.double('https://files.s3.example', async (request) => {
		const { pathname } = new URL(request.url);
		assert.match(request.headers.get('authorization') ?? '', /^AWS4-HMAC-SHA256 Credential=id\//);
		if (request.method === 'PUT') objects.set(pathname, await request.text());
		return new Response(request.method === 'GET' ? objects.get(pathname) : null);
	});

	world.double('https://stripe.example', async (request) => {
		const form = new URLSearchParams(await request.text());
		assert.ok(request.headers.has('idempotency-key'));
		const id = form.has('name') ? `cus_${form.get('name')}` : `pi_${form.get('customer')}`;
		return Response.json({ id }, { headers: { 'request-id': 'req_1' } });
	});

	world.resource(mail, {
		sendMail({ to, html }) {
			assert.match(String(html), /<h1 style="font-weight:700">Hello, (?:<!-- -->)?person/);
			return { messageId: `<${to}>` };
		},
	});

	world.double('https://llm.example', async (request) => {
		if (request.url.endsWith('/files')) {
			const file = (await request.formData()).get('file') as File;
			return Response.json({ filename: `${file.name}: ${await file.text()}` });
		}
		const { messages } = (await request.json()) as { messages: [{ content: string }] };
		const events = ['Hi ', messages[0].content].map(
			(content) => `data: ${JSON.stringify({ choices: [{ delta: { content } }] })}\n\n`,
		);
		return new Response(`${events.join('')}data: [DONE]\n\n`);
	});

	return (sub: string) =>
		new jose.SignJWT({ sub }).setProtectedHeader({ alg: 'RS256' }).sign(privateKey);
}

async function scenario(world: World): Promise<void> {
	const tokenOf = await addDoubles(world);
	await world.times(3, async (number) => {
		const name = `person${number}`;
		const token = await tokenOf(name);
		for (let round = 0; round < 2; round++) {
			const use = (library: keyof typeof expected): Promise<string> =>
				world.retry(() =>
					world.client(Libraries)[library]({ name: library === 'jose' ? token : name }),
				);
			const expected = {
				jose: `^${name} eyJ`,
				s3: `^for ${name}$`,
				presigner: `^https://files.s3.example/${name}\\?.*X-Amz-Date=202.*X-Amz-Signature=\\w{64}`,
				stripe: `^pi_cus_${name}$`,
				email: `^<${name}@mail.example>$`,
				openai: `^answer.txt: Hi ${name}$`,
			};
			await Promise.all(
				Object.entries(expected).map(async ([library, pattern]) =>
					assert.match(await use(library as keyof typeof expected), new RegExp(pattern)),
				),
			);
			await world.sleep(3_000);
		}
	});
}

for (const seed of process.argv.slice(2).map(Number)) {
	// Seed 1 is quiet, so no retry can hide an error.
	const options = { seed, forMs: 8_000, ...(seed === 1 && { faults: 'none' as const }) };
	const report = await simulate(import.meta.resolve('./app.ts'), options, scenario);
	const { traceHash, failures, faults } = report;
	console.log(JSON.stringify({ seed, traceHash, failures, faults: faults.length }));
}
