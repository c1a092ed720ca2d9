import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Config, type Server, serve } from '@flotilla/server';
import { adminClient, WorkAdmin } from 'flotilla/admin';
import { replicated } from 'flotilla/replication';
import { parse } from 'yaml';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { type Ask, prometheus, scrape } from './testing-prometheus.ts';
import { scratch, until } from './testing-telemetry.ts';
import { Orders, troubledApp } from './testing-troubled-app.ts';

interface Rule {
	readonly alert: string;
	readonly expr: string;
	readonly annotations: { readonly summary: string };
}

interface Dashboard {
	readonly templating: { readonly list: readonly Record<'type' | 'query', string>[] };
	readonly panels: readonly { readonly targets?: Record<'expr' | 'legendFormat', string>[] }[];
}

const skip = prometheus === '' && 'FLOTILLA_PROMETHEUS is not set';
const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const rules: readonly Rule[] = parse(read('packages/server/monitoring/alerts.yml')).groups.flatMap(
	(group: { rules: Rule[] }) => group.rules,
);
const dashboard: Dashboard = JSON.parse(read('packages/server/monitoring/dashboard.json'));
const matches = (text: string, pattern: RegExp) =>
	[...text.matchAll(pattern)].map(([, found = '']) => found);

test('each alert has a runbook entry, and a test in which it fires', () => {
	const names = rules.map(({ alert }) => alert);
	assert.deepEqual(matches(read('docs/operate/incidents.md'), /^\| `(Flotilla\w+)`/gm), names);
	assert.deepEqual(
		matches(
			read('tests/features/telemetry/alerts.test.yml'),
			/alertname: (\w+)\n.*\n *exp_alerts/g,
		),
		names,
	);
});

test('each alert waits, fires and resolves in promtool', { skip }, () => {
	const args = ['test', 'rules', join(import.meta.dirname, 'alerts.test.yml')];
	const { status, stdout, stderr } = spawnSync(join(prometheus, '../promtool'), args, {
		encoding: 'utf8',
	});
	assert.equal(status, 0, stdout + stderr);
});

/** Prometheus accepts unknown names. So each selector needs series, and the result needs each label that is used. */
async function assertNamesExist(ask: Ask, query: string, template = ''): Promise<void> {
	for (const selector of matches(query, /(\w+\{.*?\})/g)) {
		assert.ok((await ask(selector)).length > 0, `no series: ${selector}`);
	}
	const [series] = await ask(query);
	assert.ok(series, `no series: ${query}`);
	const grouped = matches(query, /\b(?:by|on) \((.*?)\)/g).flatMap((list) => list.split(', '));
	for (const label of [...grouped, ...matches(template, /(\w+) ?\}\}/g)]) {
		assert.ok(label === 'le' || label in series, `no label ${label}: ${query}`);
	}
}

async function assertAllQueries(ask: Ask): Promise<void> {
	for (const { expr, annotations } of rules) {
		// With `bool`, a series below the threshold stays in the result.
		await assertNamesExist(ask, expr.replace(/ [\d.]+$/, ' bool$&'), annotations.summary);
	}
	for (const { expr, legendFormat } of dashboard.panels.flatMap(({ targets = [] }) => targets)) {
		const query = expr.replaceAll('$job', 'shop').replaceAll('$__rate_interval', '5m');
		await assertNamesExist(ask, query, legendFormat);
	}
	for (const { query } of dashboard.templating.list.filter(({ type }) => type === 'query')) {
		await assertNamesExist(ask, query.replace(/^label_values\((.*), (\w+)\)$/, 'max by ($2) ($1)'));
	}
}

async function leaveFailedWork(server: Server): Promise<void> {
	await server.fleet.client(Orders).place();
	const work = adminClient(WorkAdmin, server.fleet);
	await until(async () => (await work.list({ state: 'failed' })).items.length === 2);
	await server.close();
}

async function overload({ gateway }: Server): Promise<void> {
	const statusOf = async () => (await fetch(`${gateway?.url}/v1/slow`)).status;
	await until(async () => (await Promise.all(Array.from({ length: 50 }, statusOf))).includes(503));
}

test('Prometheus sees the incidents of a real app', { skip }, async (t) => {
	await using running = new AsyncDisposableStack();
	const { path } = running.use(scratch());
	const released = Promise.withResolvers<void>();
	const app = troubledApp(released.promise);
	const start = async (name: string, config: Config) => {
		const usual = {
			app,
			port: 0,
			dataDir: join(path, name),
			logLevel: 'error',
			telemetry: 'off',
		} as const;
		return running.use(await serve({ ...usual, ...config }, { environment: {} }));
	};
	// A start counts the work at once, and the next count may take a minute.
	await leaveFailedWork(await start('alone', {}));
	const alone = await start('alone', { limits: { admissionDelayMs: 10 } });
	await overload(alone);
	const members = await freeAddresses(['a', 'b', 'c']);
	const transport = { token: 'the token of this test' };
	const startMember = (member: string) =>
		start(member, {
			transport,
			databases: replicated({ member, members }),
			limits: { drainMs: 1_000 },
		});
	const [a, b, c] = await Promise.all([startMember('a'), startMember('b'), startMember('c')]);
	running.defer(released.resolve);
	await a.fleet.client(Orders).place();
	const ask = await scrape(
		path,
		[alone, a, b, c].map(({ fleet }) => fleet.operationsUrl ?? ''),
		running,
	);
	const sees = (query: string) =>
		until(async () => (await ask(query)).length > 0).catch((cause) =>
			assert.fail(`${query}: ${cause}`),
		);

	await t.test('failed work, and the job that waits behind it', async () => {
		await sees('flotilla_events_failing_keys{state="failed"} == 1');
		await sees('max(flotilla_events_failing_keys{state="retrying"}) == 0');
		await sees('flotilla_jobs_oldest_age_seconds{messaging_destination_name="orders"} > 0 < 200');
	});
	await t.test('a transaction in doubt, until it ends', async () => {
		const paying = alone.fleet.client(Orders).pay();
		await sees('flotilla_transactions_in_doubt{rpc_service="ledger"} == 1');
		await sees('flotilla_transactions_in_doubt_oldest_age_seconds > 0.5 < 200');
		released.resolve();
		await paying;
		await sees('max(flotilla_transactions_in_doubt_oldest_age_seconds) == 0');
	});
	await t.test('the rules and the dashboard use only metrics and labels that exist', async () => {
		await sees('rate(flotilla_work_failures_total{state="failed"}[5m])');
		await assertAllQueries(ask);
		for (const wrong of [
			'flotilla_job',
			'up or flotilla_jobs{state="dead"}',
			'max by (queue) (flotilla_jobs)',
		]) {
			await assert.rejects(assertNamesExist(ask, wrong), /no (series|label)/);
		}
		await assert.rejects(assertNamesExist(ask, 'flotilla_jobs', '{{queue}}'), /no label/);
	});
	await t.test('a lost member, and then a lost majority', async () => {
		await sees('sum(flotilla_replication_member_reachable) == 9');
		await sees(
			'sum(flotilla_replication_is_leader) == 1 and sum(flotilla_replication_has_leader) == 3',
		);
		await c.close();
		await sees('max(flotilla_replication_member_reachable{member="c"}) == 0');
		await sees('count(flotilla_replication_lag_entries) == 4');
		await b.close();
		await sees('max(flotilla_replication_has_leader) == 0');
	});
});
