import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Console, type FaultKind } from '@flotilla/console/contract';
import { httpClient } from 'flotilla/client';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';
import { noBrowser, openBrowser } from '../browser/testing-browser.ts';
import { check } from './testing-check.ts';
import { faults, LATENCY_MS, serviceOf } from './testing-incident-config.ts';
import { found } from './testing-troubled-app.ts';

interface Request {
	readonly fault: FaultKind;
	readonly hasFailed: boolean;
	/** Whether it failed or was late. The client waits longer than the gateway, so it finds at least as many. */
	readonly isBad: boolean;
	readonly endMs: number;
}

/** The requests that certainly meet a fault. */
const HIT_REQUESTS = 12;

const failedOf = (all: readonly Request[]) => all.filter(({ hasFailed }) => hasFailed).length;

test('under each fault of Break it, the console agrees with a client that counts', {
	skip: noBrowser,
}, async (t) => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-incident-'));
	const config = join(import.meta.dirname, 'testing-incident-config.ts');
	const options = ['--config', config, '--data', data.path, '--port', '0'];
	const up = new RunningCommand({ directory: data.path }, 'up', ...options);
	await using _ = { [Symbol.asyncDispose]: async () => void (await up.stop('SIGTERM')) };
	const url = await up.says('stdout', /Console +(http:\S+)/);
	const gateway = /(http:\S+)\/openapi\.json/.exec(up.stdout)?.[1] ?? (await up.url());
	const api = httpClient(Console, { baseUrl: url });
	await using browser = await openBrowser();
	await using tab = await browser.open(`${url}/#/alerts`, { losesRequests: true });
	const { page } = tab;
	const card = (name: string) => page.getByRole('region', { name, exact: true });

	const requests: Request[] = [];
	const request = async (fault: FaultKind): Promise<Request> => {
		const startMs = performance.now();
		const response = await fetch(`${gateway}/v1/${fault}`);
		await response.arrayBuffer();
		const hasFailed = !response.ok;
		const isBad = hasFailed || performance.now() - startMs > LATENCY_MS;
		return requests[requests.push({ fault, hasFailed, isBad, endMs: Date.now() }) - 1] as Request;
	};
	const load = (fault: FaultKind, length: number) =>
		Promise.all(Array.from({ length }, () => request(fault)));
	const confirm = async (fault: FaultKind, name: RegExp): Promise<void> => {
		await page
			.getByRole('row', { name: serviceOf(fault) })
			.getByRole('button', { name })
			.click();
		await page.getByRole('dialog').getByRole('button', { name }).click();
		await page.getByRole('dialog').waitFor({ state: 'detached' });
	};
	const alertsOf = async (fault: FaultKind) =>
		(await api.alerts({})).rows.filter(({ service }) => service === serviceOf(fault));
	const untilAlert = (fault: FaultKind) =>
		found(
			() => load(fault, 3).then(() => alertsOf(fault)),
			([alert]) => alert,
		);

	await t.test('an idle app lists its SLOs', async () => {
		await card('SLOs')
			.getByText('no calls')
			.nth(faults.length - 1)
			.waitFor();
	});

	const pressedMs = new Map<FaultKind, number>();
	await page.goto(`${url}/#/faults?seconds=300`);
	for (const fault of faults) {
		// Too few for an alert, however slow they are.
		await load(fault, 2);
		pressedMs.set(fault, Date.now());
		const pressed = confirm(fault, new RegExp(`^${fault}`, 'i'));
		// A kill is over as soon as the successor runs. The other faults take a moment to begin.
		if (fault === 'kill') await up.says('stderr', /ended by SIGKILL/);
		else await pressed.then(() => untilAlert(fault));
		await Promise.all([pressed, load(fault, HIT_REQUESTS)]);
	}

	await t.test('a frozen process is unreachable once', async () => {
		const { unreachable } = await api.fleet({});
		assert.deepEqual(
			unreachable.map(({ name }) => name).filter((name) => name.includes('freeze')),
			['forfreeze-1'],
		);
	});

	await t.test('each alert names its own fault, and starts with it', async () => {
		await page.goto(`${url}/#/alerts`);
		for (const fault of faults) {
			const service = serviceOf(fault);
			const name = new RegExp(`^${service}@1/ping .* fault ${fault} ${service}-1`);
			await card('Missed SLOs').getByRole('row', { name }).waitFor();
			const own = requests.filter((one) => one.fault === fault);
			const hit = own.slice(-HIT_REQUESTS);
			const alerts = await found(
				() => alertsOf(fault),
				(rows) => (rows[0]?.badCalls ?? 0) >= hit.length && rows,
			);
			const [{ sinceMs = 0, badCalls = 0 } = {}, another] = alerts;
			assert.equal(another, undefined);
			assert.ok(sinceMs >= Number(pressedMs.get(fault)) && sinceMs <= Number(hit[0]?.endMs));
			assert.ok(badCalls <= own.filter(({ isBad }) => isBad).length);
			await card('SLOs')
				.getByRole('row', { name: new RegExp(`^${service}.* ms ${own.length} `) })
				.waitFor();
		}
		await check(tab, 'incident-alerts');
	});

	await t.test('the charts count each request and each failure once', async () => {
		const agrees = async (own: readonly Request[], noun: string): Promise<void> => {
			await card('Rate').getByText(`${own.length} ${noun}s`, { exact: true }).waitFor();
			await card('Errors')
				.getByText(`${failedOf(own)} ${noun}s failed`, { exact: true })
				.waitFor();
			t.diagnostic(`${own.length} ${noun}s, ${failedOf(own)} failed`);
		};
		await page.goto(`${url}/#/metrics`);
		await agrees(requests, 'request');
		await card('Errors').getByText('calls to forfreeze').waitFor();
		await check(tab, 'incident-metrics');
		for (const fault of faults) {
			// The operation of the previous service must not stay chosen.
			await page.getByLabel('Service').first().selectOption(serviceOf(fault));
			await agrees(
				requests.filter((one) => one.fault === fault),
				'call',
			);
			await card('Operations')
				.getByRole('link', { name: `${serviceOf(fault)}@1/ping` })
				.click();
		}
	});

	await t.test('a call that got no response leads to the metrics of its callee', async () => {
		const [trace] = (await api.traces({ service: 'forfreeze', failed: true })).rows;
		await page.goto(`${url}/#/traces?id=${trace?.traceId.toUpperCase()}`);
		await card('Span').getByRole('link', { name: 'Metrics' }).click();
		await card('Operations')
			.getByRole('row', { name: /^forfreeze@1\/ping .* %/ })
			.waitFor();
	});

	await t.test('a paused page says that its console is gone', async () => {
		await page.goto(`${url}/#/faults`);
		await page.getByRole('button', { name: 'End now' }).first().waitFor();
		await page.getByRole('button', { name: 'Live' }).click();
		await up.stop('SIGTERM');
		await page.getByRole('button', { name: 'Offline' }).waitFor();
		await page.getByRole('button', { name: 'End now', disabled: true }).first().waitFor();
		await tab.picture('console-offline');
	});
});
