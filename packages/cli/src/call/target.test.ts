import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { describeRunning } from '@flotilla/server/cli';
import { findTarget } from './target.ts';

/** Makes a directory with the descriptions of apps that seem to run with a developer token. */
function withApps(
	apps: Readonly<Record<string, { readonly url: string; readonly processId: number }>>,
	use: (directory: string) => void,
): void {
	const directory = mkdtempSync(join(tmpdir(), 'target-'));
	try {
		for (const [app, { url, processId }] of Object.entries(apps)) {
			const data = join(directory, '.flotilla', app);
			mkdirSync(data, { recursive: true });
			const description = describeRunning({ app, url, processId, hasDeveloper: true });
			writeFileSync(join(data, 'running.json'), description);
			writeFileSync(join(data, 'developer-token'), `token-of-${app}\n`);
		}
		mkdirSync(join(directory, 'src/deep'), { recursive: true });
		use(directory);
	} finally {
		rmSync(directory, { recursive: true });
	}
}

const alive = process.pid;
/** A process id above the maximum of Linux, so no process has it. */
const dead = 2 ** 30;
const shop = { url: 'http://127.0.0.1:9001', processId: alive };
const bakery = { url: 'http://127.0.0.1:9002', processId: alive };

test('the app that runs in this directory or above is meant, and its developer calls', () => {
	withApps({ shop, gone: { ...bakery, processId: dead } }, (directory) => {
		for (const place of [directory, join(directory, 'src/deep')]) {
			const { url, token } = findTarget({}, { directory: place, environment: {} });
			assert.equal(url, shop.url);
			assert.equal(token, 'token-of-shop');
		}
	});
});

test('the token of a developer goes to the process that has made it, and nowhere else', () => {
	withApps({ shop }, (directory) => {
		const target = (url: string, environment = {}) =>
			findTarget({ url }, { directory, environment });
		assert.equal(target(`${shop.url}/`).token, 'token-of-shop');
		assert.equal(target('http://127.0.0.1:9003').token, undefined);
		assert.equal(target('https://127.0.0.1:9001').token, undefined);
		assert.equal(target('http://elsewhere', { FLOTILLA_TOKEN: 't' }).token, 't');
		assert.equal(findTarget({ token: 'mine' }, { directory, environment: {} }).token, 'mine');
		const byVariable = findTarget(
			{},
			{ directory, environment: { FLOTILLA_URL: 'http://elsewhere' } },
		);
		assert.deepEqual([byVariable.url, byVariable.token], ['http://elsewhere', undefined]);
	});
});

test('when several run, one has to be named', () => {
	withApps({ shop, bakery }, (directory) => {
		const find = (typed: object) => findTarget(typed, { directory, environment: {} });
		assert.throws(
			() => find({}),
			/Several apps are running here\. Choose one:\n {2}bakery .*\n {2}shop /,
		);
		assert.equal(find({ data: join(directory, '.flotilla/bakery') }).url, bakery.url);
		assert.equal(find({ url: shop.url }).token, 'token-of-shop');
		assert.throws(() => find({ data: directory }), /No app of yours is running on/);
	});
});

test('an app that was killed is not mistaken for whatever has the usual address now', () => {
	withApps({ gone: { ...shop, processId: dead } }, (directory) => {
		const find = (typed: object) => findTarget(typed, { directory, environment: {} });
		assert.throws(() => find({}), /The app that ran on .*gone is gone\. Start it/);
		assert.equal(find({ url: bakery.url }).url, bakery.url);
		writeFileSync(join(directory, '.flotilla/gone/running.json'), 'half of a');
		assert.throws(() => find({}), /is gone/);
	});
});

test('when none runs, it is the address that apps have when nobody says another', () => {
	withApps({}, (directory) => {
		const { url, token } = findTarget({}, { directory, environment: {} });
		assert.deepEqual([url, token], ['http://127.0.0.1:8080', undefined]);
		for (const wrong of ['x', 'ftp://a', 'http://a/?b', 'http://a/#b']) {
			assert.throws(
				() => findTarget({ url: wrong }, { directory, environment: {} }),
				/is not a URL/,
			);
		}
	});
});

test('what another user may have written is not believed', () => {
	withApps({ shop }, (directory) => {
		const data = join(directory, '.flotilla/shop');
		const find = () => findTarget({}, { directory, environment: {} });
		assert.equal(find().url, shop.url);
		for (const path of ['running.json', '.', '..']) {
			chmodSync(join(data, path), 0o777);
			assert.notEqual(find().url, shop.url, path);
			assert.throws(
				() => findTarget({}, { directory, environment: { FLOTILLA_TOKEN: 'secret' } }),
				/FLOTILLA_TOKEN was not sent/,
			);
			chmodSync(join(data, path), 0o700);
		}
		assert.throws(() => {
			chmodSync(data, 0o777);
			findTarget({ data }, { directory, environment: {} });
		}, /No app of yours is running/);
	});
});

test('the description of a process that belongs to another user is not believed', () => {
	const isRoot = process.getuid?.() === 0;
	const notOwned = isRoot ? spawn('sleep', ['60'], { uid: 65_534 }) : undefined;
	try {
		const processId = notOwned?.pid ?? 1;
		withApps({ shop: { ...shop, processId } }, (directory) => {
			assert.throws(() => findTarget({}, { directory, environment: {} }), /is gone/);
		});
	} finally {
		notOwned?.kill();
	}
});

test('a token from the environment goes to a named address only, or to an app that runs here', () => {
	withApps({}, (directory) => {
		const environment = { FLOTILLA_TOKEN: 'secret' };
		assert.throws(() => findTarget({}, { directory, environment }), /FLOTILLA_TOKEN was not sent/);
		const url = 'http://127.0.0.1:8080';
		assert.equal(findTarget({ url }, { directory, environment }).token, 'secret');
		const named = { ...environment, FLOTILLA_URL: url };
		assert.equal(findTarget({}, { directory, environment: named }).token, 'secret');
	});
	withApps({ shop }, (directory) => {
		const found = findTarget({}, { directory, environment: { FLOTILLA_TOKEN: 'secret' } });
		assert.deepEqual([found.url, found.token], [shop.url, 'secret']);
	});
});
