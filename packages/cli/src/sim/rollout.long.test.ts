import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { writeText } from '../contract/write-text.ts';
import { flotilla, inDirectory, simulationOf } from './testing-command.ts';

/** Calls for longer than the rollout takes. */
const STEADY = simulationOf(
	'adds',
	`const client = world.client(Counter);
	for (const id of '0123456789') {
		await world.retry(() => client.add({ id }, { idempotencyKey: id }));
		await world.sleep(200);
	}`,
).replace('instances: 1', 'instances: 2');
const ONE_SEED = ['--seed', '1', '--faults', 'none', '--jobs', '1', '--shrink-attempts', '0'];

/** Runs a test in a project whose app has one migration more than that in `old/`. */
function withMigration(sql: string, use: (directory: string) => Promise<void>): Promise<void> {
	return inDirectory({ 'a.sim.ts': STEADY }, (directory) => {
		const app = readFileSync(join(directory, 'app.ts'), 'utf8');
		writeText(join(directory, 'old/app.ts'), app);
		writeText(
			join(directory, 'app.ts'),
			app.replace('}] }', `}, { name: '0002', sql: '${sql}' }] }`),
		);
		return use(directory);
	});
}

test('a rollout takes each instance to the new version, back, and to the new one again', () =>
	withMigration('alter table added add column note text', async (directory) => {
		const args = ['--rollout', 'old', '.', '--seed', '1', '--faults', 'none', '--trace'];
		const { code, stdout, stderr } = await flotilla(directory, 'sim', ...args);
		assert.equal(code, 0, stderr);
		const changes = [...stdout.matchAll(/counter-(\d) changes to the (\w+)/g)].map(
			([, n, to]) => `${n} ${to}`,
		);
		assert.deepEqual(changes, ['1 new', '2 new', '1 old', '2 old', '1 new', '2 new']);
	}));

test('a version that cannot be rolled back is found by the first seed', () =>
	withMigration('create unique index one on added (id)', async (directory) => {
		const args = [
			'--rollout',
			'old/app.ts',
			'app.ts',
			'--seed',
			'1',
			'--faults',
			'none',
			'--jobs',
			'1',
		];
		const { code, stdout } = await flotilla(directory, 'sim', ...args);
		assert.equal(code, 1);
		assert.match(stdout, /both versions can start[\s\S]*--rollout old\/app.ts app.ts/);
		assert.match(
			(await flotilla(directory, 'sim', '--rollout', 'old', 'app.ts')).stderr,
			/two modules or two directories/,
		);
	}));

test('a rollout that no call has met is no success', () =>
	withMigration('alter table added add column note text', async (directory) => {
		writeText(join(directory, 'a.sim.ts'), simulationOf('brief').replace('1_000', '20_000'));
		writeText(join(directory, 'b.sim.ts'), STEADY.replace('forMs', "faults: 'none', forMs"));
		const { code, stderr } = await flotilla(directory, 'sim', '--rollout', 'old', '.', ...ONE_SEED);
		assert.equal(code, 2);
		assert.match(stderr, /did not test the rollout: brief, adds/);
		assert.match((await flotilla(directory, 'sim', '--rollout', '.', './')).stderr, /are the same/);
	}));

test('each version uses its own workspaces, so rows that the old one cannot read are found', () =>
	inDirectory({ 'a.sim.ts': STEADY }, async (directory) => {
		const app = readFileSync(join(directory, 'app.ts'), 'utf8')
			.replace('const One', "import { format } from 'rows'; $&")
			.replace('one.id', 'format + one.id')
			.replace(
				'return one;',
				'for (const { id } of await t.all(One)`select id from added`) if (id[0] > format) throw new Error("unknown format"); $&',
			);
		for (const [version, format] of Object.entries({ old: 1, '.': 2 })) {
			writeText(join(directory, version, 'app.ts'), app);
			writeText(
				join(directory, version, 'rows/package.json'),
				'{"type":"module","exports":"./a.js"}',
			);
			writeText(join(directory, version, 'rows/a.js'), `export const format = '${format}';`);
		}
		mkdirSync(join(directory, 'node_modules'));
		symlinkSync(join(directory, 'rows'), join(directory, 'node_modules/rows'), 'junction');
		const { code, stdout, stderr } = await flotilla(
			directory,
			'sim',
			'--rollout',
			'old',
			'.',
			...ONE_SEED,
		);
		assert.equal(code, 1, stdout + stderr);
		assert.match(stdout, /unknown format/);
	}));

test('an event that the other version cannot read is found, although a retry delivers it', () =>
	inDirectory({ 'a.sim.ts': STEADY }, async (directory) => {
		const app = readFileSync(join(directory, 'app.ts'), 'utf8')
			.replace(
				'version: 1,',
				"$& events: { added: { key: 'id', data: One.extend({ unit: z.enum(['kg', 'UNIT']) }) } },",
			)
			.replace('return one;', "t.emit.added({ ...one, unit: 'UNIT' }); $&")
			.replace(
				'[counter]',
				`[counter, service(contract('reader', { version: 1 }), { needs: { counter: Counter }, migrations: [] },
				() => ({ on: { counter: { added() {} } } }))]`,
			);
		writeText(join(directory, 'old/app.ts'), app.replaceAll('UNIT', 'kg'));
		writeText(join(directory, 'app.ts'), app.replaceAll('UNIT', 'lb'));
		const { stdout, stderr } = await flotilla(
			directory,
			'sim',
			'--rollout',
			'old',
			'.',
			...ONE_SEED,
			'--seeds',
			'3',
		);
		assert.match(stdout + stderr, /both versions work together.*The event .* does not match/s);
	}));
