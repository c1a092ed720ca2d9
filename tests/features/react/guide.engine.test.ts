import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { build } from 'vite';
import { writeFences } from '../../docs/testing-pages.ts';
import { noBrowser, openBrowser } from '../browser/testing-browser.ts';
import { openTasks } from '../client/testing-tasks.ts';

/** The files that the guide leaves to its reader. */
const OWN = {
	'index.html': `<!doctype html><html lang="en"><title>Tasks</title><link rel="icon" href="/index.html" vite-ignore>
		<main></main><script type="module" src="./main.tsx"></script>`,
	'auth-client.ts': `export const getToken = () => 'ada.guide';`,
	'main.tsx': `
		import { createRoot } from 'react-dom/client';
		import { Providers } from './providers.tsx';
		import { Activity, Add, List, Title } from './tasks.tsx';
		createRoot(document.querySelector('main')).render(
			<Providers viewer={{ user: 'ada', organization: 'guide' }} baseUrl={location.origin}>
				<Title id="9" /><List /><Add /><Activity />
			</Providers>,
		);`,
};

test("the guide's page outlasts a time offline and a restart of the gateway", {
	skip: noBrowser,
}, async () => {
	using directory = writeFences('build/react');
	for (const [name, text] of Object.entries(OWN)) writeFileSync(join(directory.path, name), text);
	await build({
		root: directory.path,
		configFile: false,
		logLevel: 'error',
		resolve: { conditions: ['flotilla-src', 'browser', 'module'] },
	});
	await using server = await openTasks({
		pages: [{ at: '/', directory: join(directory.path, 'dist') }],
	});
	const add = (title: string) => server.as('bob.guide', (tasks) => tasks.add({ title }));
	await add('a');
	await using browser = await openBrowser();
	await using tab = await browser.open(server.baseUrl, { losesRequests: true });
	const { page } = tab;
	const shows = (text: string) => page.getByText(text, { exact: true }).waitFor();
	await shows('There is no task 9.');
	await shows('1 added, live');

	await page.context().setOffline(true);
	await page.getByLabel('Title').fill('b');
	await page.getByRole('button', { name: 'Add' }).click();
	await shows('Waiting for the network');
	await page.context().setOffline(false);
	await shows('b');
	await shows('2 added, live');

	await server.restart(async () => [await shows('2 added, reconnecting'), await add('c')]);
	await shows('3 added, live');
	assert.deepEqual(await page.getByRole('listitem').allTextContents(), ['a', 'b']);
});
