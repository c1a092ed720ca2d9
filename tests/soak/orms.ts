// `npm run soak -- orms [LIBRARY...]`: makes and installs the project of each query library, and does what its page says.
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { ORMS, type OrmName } from '../../packages/cli/src/new/orms.ts';
import { environmentOf, must } from '../packaging/commands.ts';
import { emptyDirectory, root } from '../packaging/consumer.ts';
import { startInShell } from '../packaging/running.ts';

// An install script of Prisma would download a native binary.
const env = { ...environmentOf(process.execPath), npm_config_ignore_scripts: 'true' };

async function callInDevelopment(directory: string, balanceMinor: number): Promise<void> {
	await using dev = startInShell('npm run dev -- --port 0', directory, env);
	await dev.says(/npx flotilla call cards\.\w+ /);
	const input = JSON.stringify({ card: 'ada', amountMinor: 100 });
	const card = await must(`npx flotilla call cards.topUp '${input}' --json`, directory, env);
	assert.deepEqual(JSON.parse(card), { card: 'ada', balanceMinor });
	await dev.stop('SIGINT');
}

async function check(orm: OrmName, directory: string): Promise<void> {
	await must(`npx flotilla new ${directory} --orm ${orm}`, fileURLToPath(root), env);
	const npm = (command: string) => must(`npm ${command}`, directory, env);
	await npm('run check');
	assert.match(await npm('test'), /pass 3/);
	assert.match(await npm('run sim -- --seeds 5'), /Nothing found/);
	await callInDevelopment(directory, 100);
	if (orm === 'drizzle') {
		appendFileSync(
			join(directory, 'src/schema.ts'),
			"export const tills = pgTable('tills', { id: text('id') });\n",
		);
		assert.match(await npm('run migration'), /0001_\w+\.sql/);
	}
	await callInDevelopment(directory, 200);
	const app = join(directory, 'src/app.ts');
	writeFileSync(app, readFileSync(app, 'utf8').replace(ORMS[orm].guard, ''));
	assert.match(await npm('run sim -- --seeds 1 || true'), /no card is overdrawn/);
}

const chosen = process.argv.slice(2);
for (const orm of (chosen.length > 0 ? chosen : Object.keys(ORMS)) as OrmName[]) {
	const directory = join(emptyDirectory('orm'), `with-${orm}`);
	// After a failure, the project stays for inspection.
	await check(orm, directory);
	rmSync(dirname(directory), { recursive: true });
	console.log(`the project of ${orm} works`);
}
