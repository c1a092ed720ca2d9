import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { environmentOf, must } from './commands.ts';
import { emptyDirectory, root } from './consumer.ts';
import { startInShell } from './running.ts';

const { FLOTILLA_POSTGRES_URL: url } = process.env;
const skip = url === undefined && 'FLOTILLA_POSTGRES_URL is not set';

test('a new project runs on PostgreSQL without a published package', { skip }, async () => {
	const directory = join(emptyDirectory('postgres'), 'on-postgres');
	const repository = fileURLToPath(root);
	try {
		await must(`npx flotilla new ${directory} --database postgres --json 2>/dev/null`, repository);
		const manifest = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
		assert.match(manifest.dependencies['@flotilla/postgres'], /^file:vendor\//);
		const env = { ...environmentOf(process.execPath), FLOTILLA_DATABASE: url };
		await using dev = startInShell('npm run dev -- --port 0', directory, env);
		await dev.says(/npx flotilla call cards\.\w+ /);
		const input = JSON.stringify({ card: 'ada', amountMinor: 1_000 });
		const card = await must(`npx flotilla call cards.topUp '${input}' --json`, directory);
		assert.deepEqual(JSON.parse(card), { card: 'ada', balanceMinor: 1_000 });
		await dev.stop('SIGINT');
	} finally {
		rmSync(dirname(directory), { recursive: true, force: true });
	}
});
