// The example `saas` as its users meet it: in a browser, through an MCP client, and at the endpoint of a webhook.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { Webhook } from 'standardwebhooks';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { environmentOf } from '../../packaging/commands.ts';
import { startInShell } from '../../packaging/running.ts';
import { newPlace } from '../../upgrades/released/frozen-data.ts';
import { startMinio, withoutServers } from '../files/testing-minio.ts';
import { connectMcp } from '../gateway/testing-mcp.ts';
import { noBrowser, openBrowser, viewports } from './testing-browser.ts';

const example = join(import.meta.dirname, '../../../examples/saas');
const flotilla = `node ${join(example, '../../packages/flotilla/bin/flotilla.js')}`;

async function openEndpoint(opened: AsyncDisposableStack) {
	const first = Promise.withResolvers<{ body: string; headers: IncomingHttpHeaders }>();
	const server = createServer(async (request, response) => {
		first.resolve({ body: await text(request), headers: request.headers });
		response.writeHead(204, { connection: 'close' }).end();
	});
	await once(opened.use(server).listen(0, '127.0.0.1'), 'listening');
	return {
		url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
		first: first.promise,
	};
}

async function create(page: Page, name: string): Promise<string> {
	await page.getByLabel('Name').fill(name);
	await page.getByRole('button', { name: 'Create' }).click();
	const chosen = page.locator('option:checked', { hasText: name });
	await chosen.waitFor({ state: 'attached' });
	await page.getByRole('article', { name: 'welcome.txt' }).waitFor();
	return String(await chosen.getAttribute('value'));
}

async function tellStory(opened: AsyncDisposableStack, command: string, variables: object) {
	const [port] = await freePorts(1);
	const origin = `http://127.0.0.1:${port}`;
	const env = { ...environmentOf(process.execPath), ...variables, IDENTITY_ORIGIN: origin };
	const line = `${flotilla} ${command} --env-file development.env --port ${port} --json`;
	const app = opened.use(startInShell(line, example, env));
	await app.says(/"url"/);
	const endpoint = await openEndpoint(opened);
	const tab = opened.use(
		await opened.use(await openBrowser()).open(origin, { losesRequests: true }),
	);
	const { page } = tab;
	const paper = (name: string) => page.getByRole('article', { name });

	await page.getByLabel('Email').fill('ada@example.com');
	await page.getByLabel('Password').fill('a long password');
	await tab.checkAccessible();
	await page.getByRole('button', { name: 'Sign up' }).click();
	const acme = await create(page, 'Acme');
	await page.getByLabel('URL').fill(endpoint.url);
	await page.getByRole('button', { name: 'Add' }).click();
	await page.getByText(`${endpoint.url}: active`).waitFor();

	const content = 'Tides rise <b>twice</b> a day. They fall as often.';
	const file = { name: 'tides.txt', mimeType: 'text/plain', buffer: Buffer.from(content) };
	await page.getByLabel('A text file').setInputFiles(file);
	await page.getByRole('button', { name: 'Upload' }).click();
	await paper('tides.txt').getByRole('button', { name: 'Publish' }).waitFor();
	await page.reload();
	await paper('tides.txt').getByRole('button', { name: 'Publish' }).click();
	await paper('tides.txt').getByText('Published: Tides rise <b>twice</b> a day').waitFor();
	await paper('welcome.txt').getByRole('button', { name: 'Publish' }).waitFor();
	await tab.checkAccessible();
	await tab.picture('saas');
	await page.setViewportSize(viewports.phone);
	await tab.checkFits();

	const [session] = await page.context().cookies();
	const as = (organization: string) => ({
		authorization: `Bearer ${decodeURIComponent(session?.value ?? '')}`,
		'flotilla-organization': organization,
	});
	const get = (path: string, organization = acme) =>
		fetch(origin + path, { headers: as(organization) });
	const { items } = (await (await get('/v1/webhook-endpoints')).json()) as {
		items: [{ id: string }];
	};
	const { secret } = (await (await get(`/v1/webhook-endpoints/${items[0].id}/secret`)).json()) as {
		secret: string;
	};
	const { body, headers } = await endpoint.first;
	const { data } = new Webhook(secret).verify(body, headers as never) as { data: { id: string } };
	assert.equal(await (await get(`/v1/papers/${data.id}/content`)).text(), content);

	const globex = await create(page, 'Globex');
	await using agent = await connectMcp(origin, { requestInit: { headers: as(globex) } });
	await agent.callTool({ name: 'papers_write', arguments: { name: 'agent.txt', text: 'By MCP.' } });
	await paper('agent.txt').getByRole('button', { name: 'Decline' }).click();
	await paper('agent.txt').getByText('The editor has decided.').waitFor();
	assert.equal(await paper('tides.txt').count(), 0);
	assert.equal((await get(`/v1/papers/${data.id}/content`, globex)).status, 404);
}

test('a team publishes a paper in development, without any server', {
	skip: noBrowser,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { directory } = await newPlace(opened, 'sqlite');
	await tellStory(opened, 'dev', { FLOTILLA_DATA: directory });
});

test('the same happens on PostgreSQL with S3', { skip: noBrowser || withoutServers }, async () => {
	await using opened = new AsyncDisposableStack();
	const { directory, url } = await newPlace(opened, 'postgres');
	const bucket = await (await startMinio(opened, directory)).newBucket('papers');
	await tellStory(opened, 'run', {
		FLOTILLA_DATA: join(directory, 'data'),
		FLOTILLA_DATABASE: url,
		BUCKET_URL: bucket.url,
		BUCKET_ACCESS_KEY_ID: bucket.accessKeyId,
		BUCKET_SECRET_ACCESS_KEY: bucket.secretAccessKey,
	});
});
