// `node freeze.ts VERSION [CHECKOUT]`: keeps the data of an app that was stopped in the middle of its work, and that of
// the shop in CHECKOUT (default: this one), for `reopen.ts`.
// `npm run release` runs it. An archive never changes.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { Orders } from './bakery.ts';
import {
	archiveOf,
	files,
	type Kind,
	mailsOf,
	newPlace,
	type Place,
	runIn,
	start,
} from './frozen-data.ts';
import { order, register, signIn } from './shop-customer.ts';

async function work(place: Place): Promise<void> {
	await using fleet = await start(place, 'plum');
	const orders = fleet.client(Orders);
	await orders.place({ cake: 'apple' }, { idempotencyKey: 'first' });
	await orders.place({ cake: 'plum' });
	await orders.like();
	await orders.ordered({ cake: 'apple' });
	// One confirmation, and the first step of both sagas.
	await mailsOf(fleet, 3);
	// A saga that has not begun its sleep would make the test wait for all of it.
	await sleep(1_000);
}

async function workInShop({ directory }: Place, checkout: string): Promise<void> {
	const data = join(directory, files.data);
	const main = ['--conditions=flotilla-src', 'examples/shop/app/src/main.ts'];
	const shop = spawn(
		process.execPath,
		[...main, '--data', data, '--port', '0', '--log-level', 'error'],
		{
			cwd: checkout,
			stdio: ['ignore', 'pipe', 'inherit'],
		},
	);
	const ended = once(shop, 'exit');
	try {
		const url = await addressIn(shop.stdout);
		await register(url);
		const { body } = await order(url, await signIn(url), 'first');
		assert.equal(body.status, 'confirmed');
	} finally {
		shop.kill();
		await ended;
	}
	// The samples of its metrics would be most of the archive.
	rmSync(join(data, 'telemetry'), { recursive: true, force: true });
}

async function addressIn(greeting: Readable): Promise<string> {
	for await (const line of createInterface(greeting)) {
		const [, url] = /^shop=(.*)\/v1/.exec(line) ?? [];
		if (url !== undefined) return url;
	}
	throw new Error('The shop did not open.');
}

async function freeze(archive: string, kind: Kind, checkout: string): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const place = await newPlace(opened, kind);
	await (kind === 'shop' ? workInShop(place, checkout) : work(place));
	writeFileSync(join(place.directory, files.time), new Date().toISOString());
	if (place.url) runIn(place, 'pg_dump', '--no-owner', '--file', files.dump, place.url);
	runIn(place, 'tar', '-czf', archive, ...readdirSync(place.directory));
}

const [version, shopCheckout = join(import.meta.dirname, '../../..')] = process.argv.slice(2);
if (version === undefined) throw new Error('Name the version.');
// A patch release changes no format.
const minor = version.split('.').slice(0, 2).join('.');
for (const kind of ['sqlite', 'postgres', 'shop'] as const) {
	const archive = archiveOf(minor, kind);
	if (!existsSync(archive)) await freeze(archive, kind, shopCheckout);
}
