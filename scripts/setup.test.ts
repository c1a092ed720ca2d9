import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
	copyFileSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	rmSync,
	writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

/** Stands in for npm: notes that it ran, takes its time, and makes the directory of the packages. */
const NPM = `import { appendFileSync, mkdirSync } from 'node:fs';
appendFileSync('npm.log', process.argv.slice(2).join(' ') + '\\n');
await new Promise((resolve) => setTimeout(resolve, 300));
if (process.env.FAKE_NPM_FAILS) process.exit(9);
mkdirSync('node_modules/.bin', { recursive: true });
`;

class Checkout implements Disposable {
	readonly directory = mkdtempSync(join(tmpdir(), 'flotilla-setup-'));

	constructor() {
		mkdirSync(join(this.directory, 'scripts'));
		for (const name of ['setup.mjs', 'run-command.mjs']) {
			const source = fileURLToPath(new URL(name, import.meta.url));
			copyFileSync(source, join(this.directory, 'scripts', name));
		}
		writeFileSync(join(this.directory, 'npm-cli.mjs'), NPM);
		this.lock('1.0.0');
	}

	lock(version: string): void {
		writeFileSync(
			join(this.directory, 'package-lock.json'),
			JSON.stringify({ packages: { '': {}, 'node_modules/a': { version } } }),
		);
	}

	async setup(
		extra: Record<string, string> = {},
		...args: string[]
	): Promise<{ code: number; output: string }> {
		const env = {
			...process.env,
			...extra,
			npm_execpath: join(this.directory, 'npm-cli.mjs'),
			npm_node_execpath: process.execPath,
		};
		const child = spawn(process.execPath, ['scripts/setup.mjs', ...args], {
			cwd: this.directory,
			env,
		});
		let output = '';
		child.stdout.on('data', (chunk) => {
			output += chunk;
		});
		child.stderr.on('data', (chunk) => {
			output += chunk;
		});
		return new Promise((resolve) => {
			child.once('close', (code) => resolve({ code: code ?? -1, output }));
		});
	}

	get installs(): string[] {
		const log = join(this.directory, 'npm.log');
		return existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : [];
	}

	[Symbol.dispose](): void {
		rmSync(this.directory, { recursive: true, force: true });
	}
}

test('installs once, then is silent until the lock file changes', async () => {
	using checkout = new Checkout();
	assert.equal((await checkout.setup()).code, 0);
	assert.deepEqual(checkout.installs, [
		'ci --ignore-scripts --no-audit --no-fund --loglevel=error',
	]);
	assert.deepEqual(await checkout.setup(), { code: 0, output: '' });
	checkout.lock('1.0.1');
	await checkout.setup();
	assert.equal(checkout.installs.length, 2);
});

test('the packages of the benchmarks are installed only on demand, and once', async () => {
	using checkout = new Checkout();
	const benchmarks = join(checkout.directory, 'benchmarks');
	mkdirSync(benchmarks);
	writeFileSync(join(benchmarks, 'package-lock.json'), '{}');
	await checkout.setup();
	assert.equal(existsSync(join(benchmarks, 'npm.log')), false);
	assert.match((await checkout.setup({}, '--benchmarks')).output, /benchmarks.package-lock\.json/);
	assert.equal(existsSync(join(benchmarks, 'npm.log')), true);
	assert.deepEqual(await checkout.setup({}, '--benchmarks'), { code: 0, output: '' });
	assert.equal(checkout.installs.length, 1);
});

test('the lockfile of the repository has no framework that the benchmarks compare with', () => {
	const lockfile = readFileSync(new URL('../package-lock.json', import.meta.url), 'utf8');
	assert.doesNotMatch(lockfile, /node_modules\/(?:@nestjs|moleculer)/);
});

test('the command runs with the installed tools, after the pages, and its exit code counts', async () => {
	using checkout = new Checkout();
	const pages = join(checkout.directory, 'scripts/pages.mjs');
	writeFileSync(pages, "console.log('pages'); process.exitCode = Number(process.env.PAGES);");
	const command = ['node', '-e', 'console.log(process.env.PATH); process.exit(3)'];
	const good = await checkout.setup({ PAGES: '0' }, '--pages', ...command);
	assert.equal(good.code, 3);
	const bin = join(checkout.directory, 'node_modules/.bin');
	assert.ok(good.output.includes(`pages\n${bin}`), good.output);
	assert.deepEqual(await checkout.setup({ PAGES: '4' }, '--pages', ...command), {
		code: 4,
		output: 'pages\n',
	});
	assert.equal((await checkout.setup({}, ...command)).code, 3);
});

test('an older Node is told which one is required, and installs nothing', async () => {
	using checkout = new Checkout();
	const older = join(checkout.directory, 'older.cjs');
	writeFileSync(older, "Object.defineProperty(process.versions, 'node', { value: '26.0.0' });");
	const { code, output } = await checkout.setup({ NODE_OPTIONS: `--require=${older}` });
	assert.equal(code, 1);
	assert.match(output, /this is Node 26\.0\.0\. Install Node 26\.1 or newer/);
	assert.deepEqual(checkout.installs, []);
});

test('a signal reaches the command', async () => {
	using checkout = new Checkout();
	await checkout.setup();
	const script =
		"process.on('SIGTERM', () => process.exit(5)); setInterval(() => {}, 1e6); console.log('up')";
	const child = spawn(process.execPath, ['scripts/setup.mjs', 'node', '-e', script], {
		cwd: checkout.directory,
		stdio: ['ignore', 'pipe', 'inherit'],
	});
	await once(child.stdout, 'data');
	child.kill('SIGTERM');
	assert.deepEqual(await once(child, 'exit'), [5, null]);
});

test('commands started together install once', async () => {
	using checkout = new Checkout();
	const runs = await Promise.all([1, 2, 3, 4].map(() => checkout.setup()));
	assert.deepEqual(
		runs.map(({ code }) => code),
		[0, 0, 0, 0],
	);
	assert.equal(checkout.installs.length, 1);
});

test('the lock of a dead process is taken over', async () => {
	using checkout = new Checkout();
	mkdirSync(join(checkout.directory, '.flotilla'));
	const dead = spawn(process.execPath, ['--version']);
	await once(dead, 'exit');
	writeFileSync(join(checkout.directory, '.flotilla/setup.lock'), String(dead.pid));
	assert.equal((await checkout.setup()).code, 0);
	assert.equal(checkout.installs.length, 1);
	assert.equal(existsSync(join(checkout.directory, '.flotilla/setup.lock')), false);
});

test('a failed install says so, and is tried again the next time', async () => {
	using checkout = new Checkout();
	const { code, output } = await checkout.setup({ FAKE_NPM_FAILS: 'yes' });
	assert.equal(code, 1);
	assert.match(output, /npm ci failed with exit code 9/);
	assert.equal((await checkout.setup()).code, 0);
	assert.equal(checkout.installs.length, 2);
});

test('an install by hand is taken as it is', async () => {
	using checkout = new Checkout();
	await checkout.setup();
	checkout.lock('1.0.1');
	writeFileSync(join(checkout.directory, 'node_modules/.package-lock.json'), '{}');
	assert.deepEqual(await checkout.setup(), { code: 0, output: '' });
	assert.equal(checkout.installs.length, 1);
	checkout.lock('1.0.2');
	await checkout.setup();
	assert.equal(checkout.installs.length, 2);
});
