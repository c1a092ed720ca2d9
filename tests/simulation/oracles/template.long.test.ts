// `npm run sim` in the project of `flotilla new --orm drizzle`, after a typical mistake.
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the strings are source text
import assert from 'node:assert/strict';
import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectFiles } from '../../../packages/cli/src/new/template.ts';
import { flotilla, inDirectory } from '../../../packages/cli/src/sim/testing-command.ts';

const files = Object.fromEntries(projectFiles('cafe', { hasVendor: false, orm: 'drizzle' }));
const correct = String(files['src/app.ts']);
const buggy = correct
	.replace(
		'topUp: ({ card, amountMinor }) =>\n\t\t\t\ttx(',
		`topUp: async ({ card, amountMinor }) => {
			const known = await read((t) => db(t).query.cards.findFirst({ where: eq(table.card, card) }));
			return tx(`,
	)
	.replace(
		'sql`${table.balanceMinor} + ${amountMinor}`',
		'(known?.balanceMinor ?? 0) + amountMinor',
	)
	.replace('}),\n\t\t\tpay:', '}); },\n\t\t\tpay:');

test('a lost update fails the simulation of the template, and is replayed until it is fixed', () =>
	inDirectory({ ...files, 'src/app.ts': buggy }, async (directory) => {
		const found = await flotilla(directory, 'sim', '--seeds', '1', '--jobs', '1');
		assert.equal(found.code, 1, found.stdout + found.stderr);
		assert.match(found.stdout, /anomaly: race in cards@1\/topUp/);
		const [saved] = globSync('src/regressions/*race*.json', { cwd: directory });
		assert.ok(saved !== undefined, found.stdout);

		const replayed = await flotilla(directory, 'sim', saved);
		assert.match(replayed.stdout, /anomaly: race in cards@1\/topUp/);
		writeFileSync(join(directory, 'src/app.ts'), correct);
		assert.equal((await flotilla(directory, 'sim', saved)).code, 0);
	}));
