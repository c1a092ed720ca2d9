import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { writeText } from '../contract/write-text.ts';
import { flotilla, inFolder, simulationOf } from './testing-command.ts';

/** Runs a test in a project whose app has one migration more than that in `old/`. */
function withMigration(sql: string, use: (folder: string) => Promise<void>): Promise<void> {
	return inFolder(
		{ 'a.sim.ts': simulationOf('adds').replace('instances: 1', 'instances: 2') },
		(folder) => {
			const app = readFileSync(join(folder, 'app.ts'), 'utf8');
			writeText(join(folder, 'old/app.ts'), app);
			writeText(
				join(folder, 'app.ts'),
				app.replace('}] }', `}, { name: '0002', sql: '${sql}' }] }`),
			);
			return use(folder);
		},
	);
}

test('a rollout takes each instance to the new version, back, and to the new one again', () =>
	withMigration('alter table added add column note text', async (folder) => {
		const args = ['--rollout', 'old', '.', '--seed', '1', '--faults', 'none', '--trace'];
		const { code, stdout, stderr } = await flotilla(folder, 'sim', ...args);
		assert.equal(code, 0, stderr);
		const changes = [...stdout.matchAll(/counter-(\d) changes to the (\w+)/g)].map(
			([, n, to]) => `${n} ${to}`,
		);
		assert.deepEqual(changes, ['1 new', '2 new', '1 old', '2 old', '1 new', '2 new']);
	}));

test('a version that cannot be rolled back is found by the first seed', () =>
	withMigration('create unique index one on added (id)', async (folder) => {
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
		const { code, stdout } = await flotilla(folder, 'sim', ...args);
		assert.equal(code, 1);
		assert.match(stdout, /both versions can start[\s\S]*--rollout old\/app.ts app.ts/);
		assert.match(
			(await flotilla(folder, 'sim', '--rollout', 'old', 'app.ts')).stderr,
			/two modules or two folders/,
		);
	}));
