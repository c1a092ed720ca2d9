import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { Console } from '@flotilla/console/contract';
import { Orders, Products, Users, Wallets } from '@shop/contracts';
import { httpClient } from 'flotilla/client';
import { RunningCommand } from '../../../packages/cli/src/run/testing-running-command.ts';

const config = join(import.meta.dirname, '../../../examples/shop/app/src/fleet.config.ts');

/** Runs the shop by `flotilla up`, and a customer who makes a request every `everyMs`. */
export async function busyShop(data: string, everyMs: number) {
	await using opened = new AsyncDisposableStack();
	const up = new RunningCommand(
		{ directory: data },
		'up',
		'--config',
		config,
		'--data',
		data,
		'--port',
		'0',
	);
	opened.defer(async () => void (await up.stop('SIGTERM')));
	const url = await up.says('stdout', /Console +(http:\S+)/);
	const baseUrl = /(http:\S+)\/openapi\.json/.exec(up.stdout)?.[1] ?? (await up.url());
	const requests = await customerOf(baseUrl);
	let turn = 0;
	// Failures are the point.
	opened.use(
		setInterval(() => void requests[turn++ % requests.length]?.().catch(() => {}), everyMs),
	);
	return Object.assign(opened.move(), { url, up, api: httpClient(Console, { baseUrl: url }) });
}

async function customerOf(baseUrl: string): Promise<readonly (() => Promise<unknown>)[]> {
	const users = httpClient(Users, { baseUrl });
	const account = { email: `${randomUUID()}@example.com`, password: 'analytical engine' };
	await users.register({ ...account, name: 'Ada' });
	const { token } = await users.signIn(account);
	const options = { baseUrl, token: () => token, attemptsMax: 1 };
	const [orders, products] = [httpClient(Orders, options), httpClient(Products, options)];
	let placed = 0;
	// The payment for COF-011 is declined.
	const nextSku = (): string =>
		`${placed % 2 ? 'COF' : 'TEA'}-${String(1 + (placed++ % 11)).padStart(3, '0')}`;
	return [
		() => orders.place({ lines: [{ sku: nextSku(), quantity: 1 }] }),
		() => products.search({}),
		() => products.get({ sku: 'COF-002' }),
		() => orders.list({}),
		() => products.search({}),
		() => httpClient(Wallets, options).get(),
	];
}
