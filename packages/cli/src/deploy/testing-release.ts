import assert from 'node:assert/strict';
import type { Settings } from '@flotilla/server';
import { groupsOf, type Reject, type Storage } from '@flotilla/server/project';
import { type App, app, contract, service } from 'flotilla';
import { type Release, releaseOf } from './release.ts';

const stateful = (name: string) =>
	service(contract(name, { version: 1 }), { migrations: [] }, () => ({}));
const shop = app('shop', [
	stateful('orders'),
	stateful('users'),
	service(contract('prices', { version: 1 }), () => ({})),
]);
const reject: Reject = (path, problem) => assert.fail(`${path.join('.')}: ${problem}`);

/** A process for each service. */
export const APART: Readonly<Record<string, object>> = {
	gateway: { serve: [], instances: [2, 10] },
	orders: { serve: ['orders'] },
	users: { serve: ['users'] },
	prices: { serve: ['prices'], cpus: 2 },
};

/** Returns a release of an app; by default, of one with two databases and one service without. */
export function releaseOn(storage: Storage, processes?: typeof APART, of: App = shop): Release {
	const groups = processes && groupsOf(of, processes, reject);
	const opened = { app: of, settings: { cpus: 1 } as Settings, groups, reject };
	return releaseOf(opened, { storage, image: 'registry.example/shop:1.4.0', arguments: [] });
}
