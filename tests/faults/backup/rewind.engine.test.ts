import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { backUp, restore } from '@flotilla/server/backup';
import { nodeHost } from 'flotilla/engine';
import { type Fleet, type RunOptions, run } from 'flotilla/run';
import {
	startPooler,
	withoutPooler,
} from '../../../packages/engines/postgres/src/testing-pooler.ts';
import {
	runAsAdministrator,
	testServers,
} from '../../../packages/engines/postgres/src/testing-server.ts';
import { assertAgreement, tokensUntil } from '../../simulation/platform/rewinds/agreement.ts';
import app from '../../simulation/platform/rewinds/app.ts';
import { Audit, Orders } from '../../simulation/platform/rewinds/contracts.ts';
import { eventually, openPlaces, skip, url } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());
const expired = { code: 'FLOTILLA_POSITION_EXPIRED' };

const named = (name: string, count: number): string[] =>
	Array.from({ length: count }, (_, index) => `${name}-${index}`);

/** Places orders one after another, and returns the token of the last. */
async function place(fleets: readonly Fleet[], ids: readonly string[]): Promise<string> {
	let token = '';
	for (const [index, id] of ids.entries()) {
		const orders = (fleets[index % fleets.length] as Fleet).client(Orders);
		await eventually(async () => {
			({ token } = await orders.place({ id, customer: `c${index % 3}` }, { idempotencyKey: id }));
		});
	}
	return token;
}

/** Starts a process, and collects the messages of its errors. */
function start(options: RunOptions, errors: string[] = []): Promise<Fleet> {
	const write = ({ message }: { message: string }): void => void errors.push(message);
	const host = { ...nodeHost(), logs: { write, flush: async () => {} } };
	return run(app, { ...options, host, logLevel: 'error', limits: { databaseConnections: 4 } });
}

const [kept, lost, later] = [named('kept', 3), named('lost', 6), named('later', 40)];

/** The log has grown past the lost positions by now. */
async function assertContinues(fleet: Fleet, tokens: ReadonlyMap<string, string>): Promise<void> {
	await eventually(async () =>
		assert.deepEqual(await assertAgreement(fleet), [...kept, ...later].sort()),
	);
	const resumed = await tokensUntil(fleet, 'later-39', tokens.get('kept-2'));
	assert.deepEqual([...resumed.keys()], later);
	for (const id of lost)
		await assert.rejects(tokensUntil(fleet, 'later-39', tokens.get(id)), expired);
}

for (const isPooled of [false, true]) {
	test(`two instances continue from what an asynchronous standby has, ${isPooled ? 'behind a pooler' : 'and so does a follower on another server'}`, {
		skip: skip || (isPooled && withoutPooler),
	}, async (t) => {
		await using servers = await testServers(url ?? '');
		if (servers === undefined) return t.skip('the server binaries are elsewhere');
		const primary = await servers.start(['fsync=off']);
		const standby = await servers.follow(primary);
		await runAsAdministrator(
			primary.url,
			'create role plain login; grant create on database postgres to plain',
		);
		await using pooler = isPooled
			? await startPooler(
					primary.url.replace('postgres@', 'plain@'),
					'pool_mode = transaction',
					'server_login_retry = 1',
				)
			: undefined;
		const failing =
			pooler?.url ??
			`postgres://plain@127.0.0.1:${primary.port},127.0.0.1:${standby.port}/postgres`;
		await using outside = isPooled
			? undefined
			: await servers
					.start(['fsync=off'])
					.then((one) => ({ ...one, [Symbol.asyncDispose]: one.kill }));
		const databases = postgres({
			url: (service) => (service === 'audit' && outside ? outside.url : failing),
			layout: 'schema',
		});
		const errors: string[] = [];
		await using first = await start({ dataDir: places.newPath(), databases }, errors);
		await using second = await start({ dataDir: places.newPath(), databases }, errors);
		await place([first, second], kept);
		const count = 'select count(*)::int as count from orders.ids';
		await eventually(async () =>
			assert.equal((await runAsAdministrator(standby.url, count))[0]?.count, kept.length),
		);
		// From now on the standby misses all commits.
		await runAsAdministrator(standby.url, 'select pg_promote()');
		await place([first, second], lost);
		await eventually(async () => void (await assertAgreement(first)));
		const tokens = await tokensUntil(first, 'lost-5');
		const waiting = assert.rejects(tokensUntil(second, 'never', tokens.get('lost-5')), expired);
		// The clients of the pooler keep their connections.
		await (pooler ? pooler.redirect(standby.port) : primary.kill());
		if (pooler)
			await eventually(async () =>
				assert.deepEqual((await first.client(Orders).state()).placed, kept),
			);
		const token = await place([first, second], later);
		assert.deepEqual(
			await first.client(Audit).projected({ after: token }),
			[...kept, ...later].sort(),
		);
		await waiting;
		await assertContinues(second, tokens);
		assert.ok(errors.includes('the database went back in time, and has lost acknowledged commits'));
		assert.equal(errors.includes('a log went back in time, so a projection is rebuilt'), !isPooled);
	});
}

for (const engine of ['embedded', 'server'] as const) {
	test(`a restore rejects the tokens of the lost part, and keeps the others: ${engine}`, {
		skip: engine === 'server' && skip,
	}, async () => {
		const [where, file] = [
			engine === 'server' ? await places.onServer() : places.embedded(),
			places.newPath(),
		];
		await using before = await start(where);
		await place([before], kept);
		await backUp(app, file, where);
		await place([before], lost);
		const tokens = await tokensUntil(before, 'lost-5');
		await before.close();
		await restore(app, file, { ...where, overwrite: true });
		await using fleet = await start(where);
		await place([fleet], later);
		await assertContinues(fleet, tokens);
	});
}
