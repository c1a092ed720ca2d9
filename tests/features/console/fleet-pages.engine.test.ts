import { join } from 'node:path';
import { test } from 'node:test';
import { openTelemetry } from '@flotilla/opentelemetry';
import { app, contract, FlotillaError, service, sql } from 'flotilla';
import { type Database, nodeHost } from 'flotilla/engine';
import { locks } from 'flotilla/locks';
import { replicated } from 'flotilla/replication';
import { run } from 'flotilla/run';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { noBrowser, openBrowser } from '../browser/testing-browser.ts';
import { Orders, outcome, policy, TestMesh } from '../mesh/testing-mesh.ts';
import { check } from './testing-check.ts';
import { troubledApp } from './testing-troubled-app.ts';

const Reports = contract('reports', { version: 1, commands: { write: { timeoutMs: 300_000 } } });
const migrations = [{ name: '0001', sql: 'create table reports (id bigint primary key)' }];

/** An app whose command does some work under a lock. */
function office(work: () => unknown = () => {}) {
	const reports = service(Reports, { migrations, uses: [locks] }, ({ lock }) => ({
		commands: {
			write: async () => {
				await using _ = await lock('annual report');
				await work();
			},
		},
	}));
	return app('office', [reports]);
}

test('the pages about a whole fleet', { skip: noBrowser }, async (t) => {
	await using own = await troubledApp();
	await using browser = await openBrowser();
	await using tab = await browser.open(`${own.url}/#/work`);
	const { page } = tab;
	const row = (name: RegExp) => page.getByRole('row', { name }).first().waitFor();
	const watched = (name: string) => {
		const dataDir = join(own.data, '..', name);
		own.directories.push(dataDir);
		return { dataDir, logLevel: 'error' } as const;
	};

	await t.test(
		'Work shows a lock with its waiter and a transaction in doubt, and Processes a lost member',
		async () => {
			await using opened = new AsyncDisposableStack();
			const members = await freeAddresses(['a', 'b', 'c']);
			const transport = { token: 'the token of this test, which is long enough', release: '1.4.0' };
			const start = async (member: string) =>
				opened.use(
					await run(office(), {
						...watched(member),
						transport,
						databases: replicated({ member, members }),
					}),
				);
			await (await Promise.all(['a', 'b', 'c'].map(start)))[2]?.close();

			const embedded = nodeHost().databases;
			let database: Database | undefined;
			const open: typeof embedded.open = async (...given) =>
				(database = await embedded.open(...given));
			opened.use(await run(office(), { ...watched('prepared'), databases: { open } }));
			await database?.prepare('exchange/0197f3a2-6f1c-7d09-a1b2-3c4d5e6f7081', (session) =>
				session.query(sql`insert into reports values (1)`),
			);

			const finished = Promise.withResolvers<void>();
			const { write } = opened
				.use(
					await run(
						office(() => finished.promise),
						watched('locked'),
					),
				)
				.client(Reports);
			opened.defer(finished.resolve);
			void Promise.allSettled([write(), write()]);

			await row(/^annual report lock reports .* m?s \S+/);
			await page
				.getByRole('region', { name: 'in doubt' })
				.getByText(/exchange\s*owes the decision/)
				.waitFor();
			await page.setViewportSize({ width: 1_440, height: 1_300 });
			await check(tab, 'coordination');

			await page.keyboard.type('gp');
			await row(/^c .* unreachable$/);
			await row(/^[ab] .* leader \d+ 0 entries$/);
			await row(/^reports@1 member [ab] leader .* 1\.4\.0 ready .* % .* % .* MB$/);
			await page
				.getByRole('region', { name: 'Unreachable' })
				.getByText(/^reports \(/)
				.first()
				.waitFor();
			await check(tab, 'processes');
		},
	);

	await t.test('Runs compares two starts, and dragging over a chart chooses a time', async () => {
		const fail = () => Promise.reject(new FlotillaError('FLOTILLA_DISK_FULL', 'No paper.'));
		for (const id of ['good', 'bad']) {
			const telemetry = openTelemetry({ url: own.url, run: id });
			await using fleet = await run(office(id === 'bad' ? fail : undefined), {
				...watched(id),
				telemetry,
			});
			await fleet
				.client(Reports)
				.write()
				.catch(() => {});
		}
		await page.keyboard.type('gr');
		await row(/^reports@1\/write .* 0 % → 100 %$/);
		await page.getByRole('region', { name: 'Failed' }).getByText('Over the whole run').waitFor();
		await check(tab, 'runs');

		await page.keyboard.type('gt');
		const chart = page.getByRole('img', { name: 'Rate' });
		await chart.dragTo(chart, {
			sourcePosition: { x: 100, y: 80 },
			targetPosition: { x: 200, y: 80 },
			steps: 3,
		});
		await page.waitForURL(/fromMs=\d+&toMs=\d+/);
	});

	await t.test(
		'a viewer sees its name, and cannot press the buttons that change something',
		async () => {
			const auth = async () => ({ subject: 'grace', issuer: 'test', scopes: ['viewer'] });
			await using guarded = await troubledApp({ auth });
			await guarded.plan({ guest: 'ada' });
			await using other = await browser.open(`${guarded.url}/#/work`);
			await other.page.evaluate("sessionStorage.setItem('flotilla-console-token', 'any')");
			await other.page.reload();
			await other.page.getByText(/grace\s*read-only/).waitFor();
			await other.page.getByRole('button', { name: 'Discard', disabled: true }).first().waitFor();
			await other.picture('console-viewer');
		},
	);

	await t.test('Mesh shows the calls that were allowed, were denied, and would be', async () => {
		await using mesh = await TestMesh.open();
		await mesh.run('products');
		await mesh.run('orders');
		// Only a process on the real host has an operations port.
		const { ask } = (
			await mesh.run('gateway', { ...watched('gateway'), host: undefined as never })
		).client(Orders);
		await ask();
		for (const enforce of [false, true]) {
			await mesh.change({ allow: policy.allow.filter(({ from }) => from !== 'orders'), enforce });
			await outcome(ask());
		}
		await page.goto(`${own.url}/#/mesh`);
		await row(/^orders \d+ denied \d+ would be denied \d+ allowed no rule$/);
		await row(/^erp quote, where$/);
		await row(/^products\S* products 3 /);
		await check(tab, 'mesh');
	});
});
