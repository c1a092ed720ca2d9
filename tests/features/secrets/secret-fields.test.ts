import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { EventEmitter, once } from 'node:events';
import { mkdtempDisposableSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { type App, app, contract, olderVersion, service } from 'flotilla';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { sagaChecker } from 'flotilla/internal/run';
import { type Fleet, type RunOptions, run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

const [OLD, NEW] = ['the first encryption key', 'the second encryption key'];
/** Every secret begins with it. */
const MARK = 'sk_live_';

const Key = z.object({ key: z.string() });
const Keys = contract('keys', {
	version: 2,
	queries: { revoked: { output: z.array(z.string()) } },
	commands: { create: { output: Key, secret: ['key'] }, revoke: { input: Key } },
});
const KeysV1 = contract('keys', {
	version: 1,
	commands: { create: { output: z.object({ token: z.string() }) } },
});
const Link = z.object({ link: z.string() });
const Tills = contract('tills', {
	version: 1,
	queries: { result: { output: Link } },
	commands: {
		open: { output: Link },
		equip: { output: Link },
		begin: {},
		confirm: {},
		cancel: {},
	},
});

/** An app in which sagas of another service pass a key on, in a form that no contract marks. */
class Shop implements Disposable {
	readonly created: string[] = [];
	readonly revoked: string[] = [];
	readonly logs: string[] = [];
	/** Emits `waiting`, `revoked`, and the message of each log line. */
	readonly progress = new EventEmitter();
	readonly app: App;
	readonly #directory = mkdtempDisposableSync(join(tmpdir(), 'secret-fields-'));

	constructor() {
		const keys = service(Keys, { migrations: [] }, ({ tx }) => ({
			queries: { revoked: () => this.revoked },
			commands: {
				create: () => {
					const key = MARK + randomBytes(16).toString('hex');
					this.created.push(key);
					return tx(() => ({ key }));
				},
				revoke: ({ key }) => {
					this.revoked.push(key);
					this.progress.emit('revoked');
				},
			},
		}));
		const keysV1 = olderVersion(KeysV1, Keys, {
			create: { output: ({ key }) => ({ token: key }) },
		});
		const options = { migrations: [], needs: { keys: Keys } };
		const tills = service(Tills, options, ({ call, saga, sagaResult, tx }) => ({
			queries: { result: () => sagaResult.open('till') },
			commands: {
				begin: () => tx(async (t) => void (await t.startSaga.open(undefined, { id: 'till' }))),
				confirm: () => tx(async (t) => void (await t.signal('till', 'confirmed'))),
				cancel: () => tx(async (t) => void (await t.cancelSaga('till'))),
				equip: () =>
					saga(async (s) => {
						const { key } = await s.step('create', () => call.keys.create(), {
							output: Key,
							compensateWith: ({ keys }, created) => keys.revoke(created),
						});
						return s.tx('link', () => ({ link: `till://${key}` }), { output: Link });
					}),
				open: () =>
					saga(async (s) => {
						const link = await s.child.equip('equip', undefined);
						await s.step('report', () => void this.progress.emit('waiting'));
						await s.wait('confirmed', z.null());
						return link;
					}),
			},
		}));
		this.app = app('shop', [keys, keysV1, tills]);
	}

	start(options: Partial<RunOptions>, started: App = this.app): Promise<Fleet> {
		const write = (line: { readonly message: string }): void => {
			this.logs.push(JSON.stringify(line));
			this.progress.emit(line.message, line);
		};
		const host = { ...nodeHost(), logs: { write, flush: async () => {} } };
		return run(started, { dataDir: this.#directory.path, host, logLevel: 'debug', ...options });
	}

	/** Leaves the saga `till` waiting for its confirmation. */
	async begin(encryptionKey: string): Promise<void> {
		await using fleet = await this.start({ encryptionKey });
		await Promise.all([once(this.progress, 'waiting'), fleet.client(Tills).begin()]);
	}

	assertUnreadable(): void {
		const files = readdirSync(this.#directory.path, { recursive: true, withFileTypes: true })
			.filter((entry) => entry.isFile())
			.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'));
		assert.ok(files.some((text) => text.includes('encrypted:')));
		assert.ok(![...files, ...this.logs].some((text) => text.includes(MARK)));
	}

	[Symbol.dispose](): void {
		this.#directory.remove();
	}
}

test('a retry gets its secret in each version and after a restart, but no file or log has it', async () => {
	using shop = new Shop();
	for (const _ of ['first start', 'restart']) {
		await using fleet = await shop.start({ encryptionKey: OLD, rerunTransactions: 1 });
		const { key } = await fleet.client(Keys).create(undefined, { idempotencyKey: 'a' });
		const { token } = await fleet.client(KeysV1).create(undefined, { idempotencyKey: 'b' });
		const { link } = await fleet.client(Tills).equip(undefined, { idempotencyKey: 'c' });
		assert.deepEqual([key, token, link.replace('till://', '')], shop.created);
		shop.assertUnreadable();
	}
});

test('a retry without the key of its record fails and does not run, and a rotation keeps it', async () => {
	using shop = new Shop();
	const create = async (encryptionKey: string, idempotencyKey: string) => {
		await using fleet = await shop.start({ encryptionKey });
		return await fleet.client(Keys).create(undefined, { idempotencyKey });
	};
	const first = await create(OLD, 'a');
	await assert.rejects(create(NEW, 'a'), { code: 'FLOTILLA_RESULT_UNREADABLE', effect: 'unknown' });
	assert.deepEqual(await create(`${NEW},${OLD}`, 'a'), first);
	assert.deepEqual(await create(`${NEW},${OLD}`, 'b'), await create(NEW, 'b'));
	assert.equal(shop.created.length, 2);
});

test('a saga continues with its secret after a restart, and operators do not see it', async () => {
	using shop = new Shop();
	await shop.begin(OLD);
	shop.assertUnreadable();
	await using fleet = await shop.start({ encryptionKey: `${NEW},${OLD}` });
	const sagas = adminClient(SagasAdmin, fleet);
	const shown = JSON.stringify([await sagas.show({ id: 'till' }), await sagas.list({})]);
	assert.match(shown, /\(encrypted\)/);
	const { items } = await sagas.journals({});
	assert.ok(!(shown + JSON.stringify(items)).includes(MARK));
	const [journal = assert.fail()] = items;
	const checked = await sagaChecker(shop.app, { encryptionKey: OLD })(journal);
	assert.equal(checked.verdict, 'compatible');
	await fleet.client(Tills).confirm();
	assert.deepEqual(await fleet.client(Tills).result(), { link: `till://${shop.created.join()}` });
	shop.assertUnreadable();
});

test('a stored compensation gets its secret', async () => {
	using shop = new Shop();
	await shop.begin(OLD);
	await using fleet = await shop.start({ encryptionKey: OLD });
	await Promise.all([once(shop.progress, 'revoked'), fleet.client(Tills).cancel()]);
	assert.deepEqual(shop.revoked, shop.created);
	shop.assertUnreadable();
});

test('a saga waits for a process with its key', async () => {
	using shop = new Shop();
	await shop.begin(OLD);
	await assert.rejects(shop.start({ encryptionKey: NEW }), /FLOTILLA_ENCRYPTION_KEY does not list/);
	{
		await using fleet = await shop.start({ encryptionKey: NEW, limits: { sagaReplayChecks: 0 } });
		await Promise.all([
			once(shop.progress, 'a saga failed and will be retried'),
			fleet.client(Tills).confirm(),
		]);
	}
	await using fleet = await shop.start({ encryptionKey: `${NEW},${OLD}` });
	assert.deepEqual(await fleet.client(Tills).result(), { link: `till://${shop.created.join()}` });
	assert.deepEqual(shop.revoked, []);
});

test('an invalid output names its secret field, and neither error nor log quotes it', async () => {
	const quoting = z.string().refine(() => false, { error: ({ input }) => `${input} is wrong` });
	const output = z.object({ name: quoting, key: quoting, byKey: z.record(z.string(), quoting) });
	const create = { output, secret: ['key', 'byKey'] };
	const Broken = contract('broken', { version: 1, commands: { create } });
	const broken = service(Broken, { migrations: [] }, ({ tx }) => ({
		commands: { create: () => tx(() => ({ name: 'till', key: MARK, byKey: { [MARK]: MARK } })) },
	}));
	using shop = new Shop();
	await using fleet = await shop.start({ encryptionKey: OLD }, app('shop', [broken]));
	const error: unknown = await fleet
		.client(Broken)
		.create()
		.catch((thrown) => thrown);
	assert.match(String(error), /\/name: till is wrong; \/key: .*secret; \/byKey: .*secret/);
	assert.match(shop.logs.join(), /till is wrong/);
	assert.ok(!(inspect(error, { depth: null }) + shop.logs.join()).includes(MARK));
});

test('`secret` lists fields of the output', () => {
	for (const create of [
		{ output: Key, secret: ['kye'] },
		{ output: z.string(), secret: ['key'] },
		{ secret: ['key'] },
	]) {
		const Wrong = contract('wrong', { version: 1, commands: { create } });
		assert.throws(
			() => service(Wrong, () => assert.fail()),
			/`secret` must list fields of its output/,
		);
	}
});

test('a service that serves or needs a secret does not start without a key', async () => {
	using shop = new Shop();
	await assert.rejects(shop.start({}), /'keys' handles secret fields.*FLOTILLA_ENCRYPTION_KEY/);
	const transport = { registry: staticRegistry({}), token: NEW };
	await assert.rejects(shop.start({ serve: ['tills'], transport }), /'tills' handles/);
	await assert.rejects(shop.start({ encryptionKey: 'short' }), /'encryptionKey' has 5 characters/);
});
