import assert from 'node:assert/strict';
import { once } from 'node:events';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Ended, ended, flotilla, inDirectory, startWith } from '../sim/testing-command.ts';
import { GREETER } from './testing-greeter.ts';
import { RunningCommand } from './testing-running-command.ts';

/** Checks that a command failed to start and printed one line that begins like this. */
function rejected({ code, stdout, stderr }: Ended, beginning: RegExp, exitCode = 1): void {
	assert.equal(code, exitCode, stderr);
	assert.equal(stdout, '');
	assert.match(stderr, beginning);
	assert.equal(stderr.trimEnd().split('\n').length, 1, stderr);
}

async function listening(server: Pick<Server, 'listen' | 'address' | 'once'>): Promise<number> {
	server.listen(0, '127.0.0.1');
	await once(server as Server, 'listening');
	return (server.address() as { readonly port: number }).port;
}

test('run serves an app, and SIGTERM lets a call in flight finish', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		const inFlight = Promise.withResolvers<() => void>();
		const gate = createServer((_, response) => inFlight.resolve(() => response.end()));
		const port = await listening(gate);
		const variables = { GATE: `http://127.0.0.1:${port}` };
		await using app = new RunningCommand({ directory, variables }, 'run', '--port', '0');
		const url = await app.url();
		assert.match(app.stdout, /hello runs in process \d+, data in .*\.flotilla\/hello/);
		const data = join(directory, '.flotilla/hello');
		assert.equal(statSync(join(data, 'running.json')).mode & 0o777, 0o600);
		const result = fetch(`${url}/v1/hold`);
		const release = await inFlight.promise;
		const stopped = app.stop('SIGTERM');
		release();
		assert.deepEqual(await (await result).json(), { count: 1 });
		assert.equal(await stopped, 0);
		assert.ok(!existsSync(join(data, 'running.json')));
		gate.close();
		const levels = app.stderr
			.trimEnd()
			.split('\n')
			.map((line) => JSON.parse(line).level);
		assert.ok(levels.includes('info'), 'the log is JSON lines');
	});
});

test('an app keeps running when the reader of its standard output has gone', async () => {
	const printing = GREETER.replace('hold: async () => {', `$& console.log('held');`);
	await inDirectory({ 'app.ts': printing }, async (directory) => {
		await using app = new RunningCommand({ directory }, 'run', '--port', '0');
		const url = await app.url();
		app.child.stdout?.destroy();
		for (const _ of [1, 2, 3]) assert.equal((await fetch(`${url}/v1/hold`)).status, 200);
		assert.equal(await app.stop('SIGTERM'), 0);
	});
});

test('run --json prints the addresses as one object', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		const at = ['--port', '0', '--operations', '127.0.0.2:0'];
		await using app = new RunningCommand({ directory }, 'run', ...at, '--json');
		const about = JSON.parse(await app.says('stdout', /^(.*)\n/));
		assert.deepEqual(Object.keys(about), ['app', 'url', 'processId', 'data']);
		const { url } = JSON.parse(readFileSync(join(about.data, 'operations.json'), 'utf8'));
		assert.match(await (await fetch(`${url}/metrics`)).text(), /^rpc_server_/m);
		assert.equal((await fetch(`${about.url}/health/ready`)).status, 200);
		assert.equal(await app.stop('SIGTERM'), 0);
	});
});

const SECRET = 'a-token-of-the-test';

test('the file names the app and who may call, the environment and arguments override it', async () => {
	const files = {
		'other/greeter.ts': GREETER,
		'flotilla.config.ts': `
			import type { Config } from '@flotilla/server';
			import { bearerToken } from '@flotilla/gateway';
			import { Greeter } from './other/greeter.ts';
			export default {
				app: './other/greeter.ts',
				port: 1,
				dataDir: 'data of the file',
				logLevel: 'warn',
				auth: {
					verifier: async (fleet) => {
						for await (const _ of fleet.client(Greeter).count({ to: 1 })) break;
						return bearerToken({
							token: '${SECRET}',
							principal: { subject: 'ada', issuer: 'test', scopes: ['user'] },
						});
					},
				},
			} satisfies Config;`,
	};
	await inDirectory(files, async (directory) => {
		const variables = { FLOTILLA_PORT: '2' };
		const args = ['run', '--config', join(directory, 'flotilla.config.ts'), '--port', '0'];
		await using app = new RunningCommand({ directory: '/', variables }, ...args);
		const url = await app.url();
		const headers = { authorization: `Bearer ${SECRET}` };
		const greeting = await fetch(`${url}/v1/greetings/Ada`, { headers });
		assert.deepEqual(await greeting.json(), { text: 'Hello, Ada!' });
		assert.equal((await fetch(`${url}/v1/greetings/Ada`)).status, 401);
		assert.ok(existsSync(join(directory, 'data of the file/flotilla.json')));
		assert.equal(await app.stop('SIGTERM'), 0);
		assert.equal(app.stderr, '', 'nothing below warn is logged');
	});
});

test('whatever keeps an app from starting is one line and exit code 1, and nothing is touched', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		const before = readdirSync(directory);
		const server = createTcpServer();
		const port = await listening(server as never);
		const run = (...args: readonly string[]): Promise<Ended> => flotilla(directory, 'run', ...args);
		rejected(
			await run('--port', String(port)),
			/^FLOTILLA_ADDRESS_IN_USE: .* To use another one: `.*--port \d+`/,
		);
		server.close();
		rejected(
			await run('--port', '-1', '--operations=:1', '--log-level=loud', '--database=mysql://x'),
			/^FLOTILLA_CONFIGURATION: .*--database: .*--port: .*--operations: .*--log-level: /,
		);
		rejected(
			await ended(startWith({ cwd: directory, variables: { FLOTILLA_PROT: '1' } }, 'run')),
			/^FLOTILLA_CONFIGURATION: .*FLOTILLA_PROT .*FLOTILLA_PORT/,
		);
		rejected(
			await run('--port', '0', '--database', 'postgres://ann:secret@db:99999/x'),
			/^FLOTILLA_CONFIGURATION: The url of a PostgreSQL server has an invalid host or port/,
		);
		rejected(
			await run('--serve', 'greetr'),
			/^FLOTILLA_CONFIGURATION: .* Did you mean 'greeter'\?/,
		);
		rejected(
			await run('--serve', 'greeter'),
			/^FLOTILLA_CONFIGURATION: This process would not find the others/,
		);
		const closed = `postgres://somebody:secret@127.0.0.1:${port}/x`;
		const unreachable = await run('--port', '0', '--data', 'data', '--database', closed);
		rejected(unreachable, /^FLOTILLA_DATABASE_UNAVAILABLE: /);
		assert.ok(!unreachable.stderr.includes('secret'));
		rejected(await run('nothing.ts'), /^error: There is no file or directory nothing\.ts/, 2);
		rejected(await run('--config', 'nothing.ts'), /^error: There is no configuration nothing/, 2);
		rejected(
			await run('app.ts', '--config', 'nothing.ts'),
			/^FLOTILLA_CONFIGURATION: There is no file/,
		);
		assert.deepEqual(readdirSync(directory), before);
	});
});

test('the file may set every option of PostgreSQL', async () => {
	const config = `
		import { postgres } from '@flotilla/postgres';
		export default { databases: postgres({ url: 'postgres://127.0.0.1:9/x', prefix: 'own_' }) };`;
	await inDirectory({ 'app.ts': GREETER, 'flotilla.config.ts': config }, async (directory) => {
		// No server listens there. The message contains the name with the prefix.
		rejected(
			await flotilla(directory, 'run', '--port', '0'),
			/Database own_greeter at 127\.0\.0\.1:9 /,
		);
	});
});

test('all errors of a configuration are reported at once, with its file', async () => {
	const files = {
		'app.ts': GREETER,
		'flotilla.config.ts':
			"export default { prot: 1, auth: 'me', pages: [{ at: 'x' }], dataDir: 7 };",
	};
	await inDirectory(files, async (directory) => {
		const wrong = await flotilla(directory, 'run');
		rejected(wrong, /^FLOTILLA_CONFIGURATION: .*'prot' .* Did you mean 'port'\?/);
		for (const key of ['auth', 'pages.0.at', 'dataDir']) {
			assert.ok(wrong.stderr.includes(`'${key}' in `), key);
		}
	});
	const policies = (text: string) => ({
		'app.ts': GREETER,
		'flotilla.config.ts': `export default { port: 0, policies: ${text} };`,
	});
	await inDirectory(policies('{ greter: { concurrency: 9 } }'), async (directory) => {
		rejected(await flotilla(directory, 'run'), /'policies' names 'greter', .* 'greeter'\?/);
	});
	await inDirectory(policies('{ greeter: { concurrency: 0 } }'), async (directory) => {
		rejected(
			await flotilla(directory, 'run'),
			/'policies\.greeter\.concurrency' in .*: expected a positive/,
		);
	});
	await inDirectory(
		{ 'flotilla.config.ts': '\nexport default {\n\tport: ,\n};' },
		async (directory) => {
			rejected(
				await flotilla(directory, 'run'),
				/cannot be read: flotilla\.config\.ts:3: SyntaxError/,
			);
		},
	);
	await inDirectory(
		{ 'flotilla.config.ts': '\nexport default {\n\tport: ,\n};' },
		async (directory) => {
			rejected(
				await flotilla(directory, 'run'),
				/cannot be read: flotilla\.config\.ts:3: SyntaxError/,
			);
		},
	);
});

test('a verifier that is none keeps an app from starting, and leaves nothing behind', async () => {
	const files = {
		'app.ts': GREETER,
		'flotilla.config.ts': "export default { port: 0, auth: { verifier: async () => 'me' } };",
	};
	await inDirectory(files, async (directory) => {
		const { code, stderr } = await flotilla(directory, 'run', '--log-level', 'error');
		assert.equal(code, 1);
		assert.match(stderr, /^FLOTILLA_CONFIGURATION: .*'auth\.verifier' .* gave no verifier/);
		assert.ok(!existsSync(join(directory, '.flotilla/hello/running.json')));
	});
});

test('a module without an app is reported, with what to write', async () => {
	const files = {
		'busy.ts': 'setInterval(() => {}, 1_000);',
		'named.ts': `${GREETER.replace('export default', 'export const hello =')}`,
		'main.ts':
			"import { main } from 'flotilla/run';\nawait main(async () => { console.log('ran'); return undefined; });",
		'flotilla.config.ts': 'export default {};',
	};
	await inDirectory(files, async (directory) => {
		const run = (...args: readonly string[]): Promise<Ended> => flotilla(directory, 'run', ...args);
		rejected(
			await run('named.ts'),
			/^error: .* exports no app by default.*`export default hello;`/,
			2,
		);
		rejected(
			await run('busy.ts'),
			/^error: .* exports no app by default, and does not call main/,
			2,
		);
		rejected(await run('main.ts', '--port', '0'), /^error: .* starts the app itself.* --port/, 2);
		const ran = await run('main.ts');
		assert.deepEqual(ran, { code: 0, stdout: 'ran\n', stderr: '' });
	});
});

test('a module that calls main() gets the arguments after --, and nothing else does', async () => {
	const script = `
		import { main } from 'flotilla/run';
		await main(async (process) => { process.print(process.arguments.join('|')); return undefined; });`;
	await inDirectory({ 'main.ts': script, 'app.ts': GREETER }, async (directory) => {
		const ran = await flotilla(directory, 'run', 'main.ts', '--', '--port', '0', '--', 'x');
		assert.deepEqual(ran, { code: 0, stdout: '--port|0|--|x\n', stderr: '' });
		const app = await flotilla(directory, 'run', '--', '--port', '0');
		rejected(app, /^error: The app 'hello' takes no arguments after --/, 2);
	});
});

test('without auth, operations that nobody can call are warned of', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using app = new RunningCommand({ directory }, 'run', '--port', '0');
		await app.url();
		const line = JSON.parse(await app.says('stderr', /^(.*no 'auth'.*)\n/m));
		assert.equal(line.level, 'warn');
		assert.deepEqual(line.operations, ['greeter@1/greet']);
		assert.equal(await app.stop('SIGINT'), 0);
		const { app: name } = JSON.parse(
			readFileSync(join(directory, '.flotilla/hello/flotilla.json'), 'utf8'),
		);
		assert.equal(name, 'hello');
	});
});

test('a configuration or an app that others may write runs only when it is named', async () => {
	const files = { 'app.ts': GREETER, 'flotilla.config.ts': "throw new Error('it ran');" };
	await inDirectory(files, async (directory) => {
		chmodSync(join(directory, 'flotilla.config.ts'), 0o666);
		const run = (...args: readonly string[]): Promise<Ended> => flotilla(directory, 'run', ...args);
		rejected(await run(), /^error: flotilla\.config\.ts belongs to another user, or others/, 2);
		rejected(await run('app.ts'), /^error: flotilla\.config\.ts belongs to another user/, 2);
		rejected(await run('--config', 'flotilla.config.ts'), /^FLOTILLA_CONFIGURATION: .* it ran/);
		rmSync(join(directory, 'flotilla.config.ts'));
		chmodSync(join(directory, 'app.ts'), 0o666);
		rejected(
			await run('--port', '0'),
			/^error: app\.ts belongs to another user, .* name it: app/,
			2,
		);
	});
	await inDirectory({ 'app.ts': "throw new Error('it ran');" }, async (directory) => {
		chmodSync(directory, 0o777);
		rejected(
			await flotilla(directory, 'run'),
			/belongs to another user, or others may write to it/,
			2,
		);
	});
});

test('a policy that others may write is not run, and up keeps no registry in their directory', () =>
	inDirectory(
		{ 'mesh.ts': "throw new Error('it ran');", 'shared/other': '' },
		async (directory) => {
			chmodSync(join(directory, 'mesh.ts'), 0o666);
			chmodSync(join(directory, 'shared'), 0o777);
			const commands = [
				'mesh export istio',
				'deploy kubernetes --image shop:1 --out k8s',
				'up --port 0 --data shared',
			];
			for (const one of await Promise.all(
				commands.map((line) => flotilla(directory, ...line.split(' '))),
			))
				rejected(one, /belongs to another user, or others may write to it/, 2);
		},
	));
