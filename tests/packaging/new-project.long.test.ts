import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { PersistentClient } from '../faults/crash/persistent-client.ts';
import { environmentOf, must } from './commands.ts';
import { emptyDirectory, newProject } from './consumer.ts';
import { buildahIn, makeBase, runReadOnly, shopProject } from './image.ts';
import { startInShell } from './running.ts';

const directory = join(emptyDirectory('new'), 'my-app');
const env = environmentOf(process.execPath);

before(async () => {
	const project = JSON.parse(await newProject(directory));
	assert.equal(project.name, 'my-app');
	assert.equal(project.packages, 'vendor');
	assert.ok(project.isInstalled);
	for (const path of project.files) assert.ok(existsSync(join(directory, path)), path);
});

after(() => rmSync(dirname(directory), { recursive: true, force: true }));

test(`a new project's tests and simulation pass`, async () => {
	assert.match(await must('npm test', directory), /pass 3/);
	// The test of the tutorial runs all 20 seeds.
	const seeds = process.env.FLOTILLA_FULL ? 20 : 2;
	const simulated = await must(`npm run sim -- --seeds ${seeds} --jobs 1`, directory);
	assert.match(simulated, new RegExp(`${seeds} runs[^]*Nothing found`));
});

test(`a new project is called while it is developed`, async () => {
	await using dev = startInShell('npm run dev -- --port 0', directory, env);
	await dev.says(/npx flotilla call cards\.\w+ /);
	const call = (text: string) => must(`npx flotilla call ${text} --json`, directory);
	const card = 'ada';
	await call(`cards.topUp '{"card":"${card}","amountMinor":1000}'`);
	const paid = await call(`cards.pay '{"card":"${card}","amountMinor":350}'`);
	assert.deepEqual(JSON.parse(paid), { card, balanceMinor: 650 });
	await dev.stop('SIGINT');
});

test(`a new project runs in production and rejects anonymous calls`, async () => {
	await using run = startInShell('node_modules/.bin/flotilla run --port 0 --json', directory, env);
	const [, text = ''] = await run.says(/^(\{.*"url".*\})$/m);
	const { url } = JSON.parse(text);
	assert.equal((await fetch(`${url}/health/ready`)).status, 200);
	assert.equal((await fetch(`${url}/v1/cards/ada`)).status, 401);
	assert.equal(await run.stop('SIGTERM'), 0);
});

test('a new project builds and runs without the optional peers', async () => {
	await must('npx flotilla build --out built', directory);
	await using run = startInShell(
		'node node_modules/flotilla/bin/flotilla.js run --port 0 --json',
		join(directory, 'built'),
		env,
	);
	const [, text = ''] = await run.says(/^(\{.*"url".*\})$/m);
	assert.equal((await fetch(`${JSON.parse(text).url}/health/ready`)).status, 200);
	assert.equal(await run.stop('SIGTERM'), 0);
	rmSync(join(directory, 'built'), { recursive: true });
	const config = join(directory, 'graphql.config.ts');
	writeFileSync(config, 'export default { graphql: true };');
	const building = must(`npx flotilla build --config ${config}`, directory);
	await assert.rejects(
		building.finally(() => rmSync(config)),
		/npm install graphql/,
	);
});

test("a new project's types check, also those of the platform", async () => {
	await must('npm run check', directory);
	await must('npx tsc --skipLibCheck false --checkers 1', directory);
});

/** Returns the words of an instruction in a Dockerfile, such as `["node", "app.js"]`. */
function wordsOf(recipe: string, instruction: RegExp): string[] {
	return JSON.parse(instruction.exec(recipe)?.groups?.words ?? '[]');
}

test('the project runs without its development dependencies, and the health check succeeds', async () => {
	const recipe = readFileSync(join(directory, 'Dockerfile'), 'utf8');
	const copied = [...recipe.matchAll(/^COPY (?!--)(?<what>.*) \S+$/gm)].flatMap(
		({ groups }) => groups?.what?.split(' ') ?? [],
	);
	const [command, ...args] = wordsOf(recipe, /^CMD (?<words>\[.*\])$/m);
	const [, flag, check] = wordsOf(recipe, /^\tCMD (?<words>\[.*\])$/m);
	const image = emptyDirectory('image');
	try {
		await must(`cp -r ${copied.join(' ')} ${image}`, directory);
		// `npm ci` caches other metadata than `npm install`. An older copy may lack a version that the lockfile has.
		await must(
			`npm ci --omit=dev --prefer-offline=false --no-audit --no-fund --loglevel=error`,
			image,
		);
		const env = environmentOf(process.execPath);
		const installed = readdirSync(join(image, 'node_modules/@flotilla')).join();
		assert.match(installed, /server/);
		assert.doesNotMatch(installed, /cli|simulator|checkers|console|mesh/);
		assert.doesNotMatch(
			readdirSync(join(image, 'node_modules')).join(),
			/graphql|modelcontext|react/,
		);
		await assert.rejects(
			must('npx flotilla mesh status', image, env),
			/List it in the `dependencies`/,
		);
		assert.match(await must('npx flotilla migrate', image, env), /migrations ran/);
		const config = join(image, 'graphql.config.ts');
		writeFileSync(config, 'export default { graphql: true };');
		await assert.rejects(
			must(`npx flotilla run --port 0 --config ${config}`, image, env),
			/npm install graphql/,
		);
		await assert.rejects(must('npx flotilla sim', image, env), /--save-dev @flotilla\/cli/);
		await using run = startInShell(`${[command, ...args].join(' ')} --port 0`, image, env);
		const [, port = ''] = await run.says(/Health +http:\/\/[^:]+:(\d+)/);
		const inPod = { ...env, FLOTILLA_DATA: join(image, '.flotilla/my-app') };
		const launcher = join(image, 'node_modules/flotilla/bin/flotilla.js');
		const processes = await must(`node ${launcher} admin processes list --json`, '/', inPod);
		assert.deepEqual(JSON.parse(processes).serves, ['cards@1']);
		assert.ok(!existsSync(join(inPod.FLOTILLA_DATA, 'telemetry')));
		const healthy = { cwd: image, env: { ...env, FLOTILLA_PORT: port } };
		await promisify(execFile)('node', [flag ?? '', check ?? ''], healthy);
		assert.equal(await run.stop('SIGTERM'), 0);
		await assert.rejects(promisify(execFile)('node', [flag ?? '', check ?? ''], healthy));
		// The unit of systemd starts several processes this way.
		await using up = startInShell(`node ${launcher} up --port 0`, image, env);
		await up.says(/runs in 2 processes/);
		assert.equal(await up.stop('SIGTERM'), 0);
	} finally {
		rmSync(image, { recursive: true, force: true });
	}
});

test('the image of the shop is small, takes an order as user 1000 on a read-only root, and stops with 0', {
	skip:
		(process.env.FLOTILLA_BUILDAH === undefined || process.getuid?.() !== 0) &&
		'needs root, and FLOTILLA_BUILDAH: npm run test:all sets it',
}, async (t) => {
	const above = dirname(directory);
	const env = buildahIn(above);
	const baseBytes = await makeBase(process.env.FLOTILLA_NODE_24 ?? process.execPath, above, env);
	shopProject(directory, join(above, 'shop'));
	const secrets = ['.env', 'src/.env', 'src/tls.key', 'src/.flotilla'];
	for (const name of secrets) writeFileSync(join(above, 'shop', name), 'secret');
	await must(
		'node_modules/.bin/flotilla image ../shop --tag shop:1 --base localhost/base:1',
		directory,
		env,
	);

	const variables =
		'FLOTILLA_HOST=127.0.0.1 FLOTILLA_PORT=0 FLOTILLA_TELEMETRY=local NODE_DEBUG_NATIVE=COMPILE_CACHE';
	await using shop = await runReadOnly('shop:1', { directory: above, env, variables });
	const addedMB = Math.round((shop.sizeBytes - baseBytes) / 1e6);
	t.diagnostic(`${addedMB} MB beyond the base`);
	assert.ok(addedMB <= 20, `${addedMB} MB`);
	const [, id, url = ''] = await shop.says(/runs in process (\d+).*OpenAPI +(\S+)\/openapi/s);
	assert.match(readFileSync(`/proc/${id}/status`, 'utf8'), /^Uid:\s+1000\s/m);
	assert.throws(() => writeFileSync(`/proc/${id}/root/app/written`, ''), { code: 'EROFS' });
	for (const name of secrets) assert.ok(!existsSync(`/proc/${id}/root/app/${name}`), name);
	const packages = readdirSync(`/proc/${id}/root/app/node_modules`, { recursive: true }).join();
	assert.doesNotMatch(packages, /simulator|@flotilla\/cli|rolldown\/|amaro|typescript/);
	assert.equal((await fetch(`${url}/docs`)).status, 200);
	assert.ok(existsSync(`/proc/${id}/root/data/telemetry`));
	assert.doesNotMatch(shop.output(), /Telemetry is not kept/);
	assert.ok(
		/cache for ESM .*\.bundle\/app-.* was accepted/.test(shop.output()),
		'the app was compiled at its start',
	);

	const client = new PersistentClient(url);
	const order = await client.decidedOrder(await client.signUp(), 'COF-001', 'first');
	assert.equal(order.status, 'confirmed');
	assert.equal(await shop.stop('SIGTERM'), 0);
});

test("a new project's tests and compiler accept the TypeScript that its commands load", async (t) => {
	const file = join(directory, 'src/enum.test.ts');
	writeFileSync(file, "import './contracts.js';\nexport enum Size { Small }\n");
	t.after(() => rmSync(file));
	assert.match(await must('npm test', directory), /pass 4/);
	await must('npm run check', directory);
});
