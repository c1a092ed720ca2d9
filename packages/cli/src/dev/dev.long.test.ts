import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GREETER } from '../run/testing-greeter.ts';
import { gone, RunningCommand } from '../run/testing-running-command.ts';
import { ended, flotilla, inDirectory, start } from '../sim/testing-command.ts';

const WAITING = /Waiting for a change/;

const AGAIN = /^hello runs\n$/m;

/** Reads the description of the running process from the data directory. */
function runningIn(directory: string): { readonly processId: number; readonly url: string } {
	return JSON.parse(readFileSync(join(directory, '.flotilla/hello/running.json'), 'utf8'));
}

test('a change restarts the app, at the same port, and a broken file waits for the next change', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		const url = await dev.url();
		const greet = async (): Promise<unknown> => {
			const { stdout } = await flotilla(
				directory,
				'call',
				'greeter.greet',
				'{"name":"Ada"}',
				'--json',
			);
			return JSON.parse(stdout).text;
		};
		assert.equal(await greet(), 'Hello, Ada!');
		const first = runningIn(directory).processId;

		writeFileSync(join(directory, 'app.ts'), GREETER.replace('Hello,', 'Good day,'));
		await dev.says('stderr', /app\.ts changed/);
		await dev.says('stdout', AGAIN);
		assert.equal(runningIn(directory).url, url);
		assert.equal(await greet(), 'Good day, Ada!');
		assert.notEqual(runningIn(directory).processId, first);
		await gone(first);

		writeFileSync(join(directory, 'app.ts'), `${GREETER}\nconst broken = ;\n`);
		const reported = await dev.says('stderr', /app\.ts changed[\s\S]*Waiting for a change/);
		assert.match(reported, /app\.ts:\d+: .*\n\s*const broken = ;/);
		assert.match(reported, /SyntaxError/);
		assert.ok(!reported.includes('node:internal'), reported);

		writeFileSync(join(directory, 'app.ts'), `import './more.ts';\n${GREETER}`);
		assert.match(await dev.says('stderr', /Cannot find module[\s\S]*?Waiting/), /more\.ts/);
		writeFileSync(
			join(directory, 'more.ts'),
			"function f() { throw new Error('at its start'); }\nf();\n",
		);
		const thrown = await dev.says('stderr', /more\.ts changed[\s\S]*?Waiting/);
		assert.match(thrown, /more\.ts:1 \(called from more\.ts:2\): Error: at its start/);
		assert.ok(!thrown.includes('node:'), thrown);
		writeFileSync(join(directory, 'more.ts'), '');
		await dev.says('stdout', AGAIN);
		assert.equal(runningIn(directory).url, url);
		unlinkSync(join(directory, 'more.ts'));
		await dev.says('stderr', WAITING);

		const last = () => runningIn(directory);
		assert.throws(last, 'no app runs, so none is described');
		assert.equal(await dev.stop('SIGINT'), 130);
	});
});

/** Holds up `flotilla dev` while it misses more files than a pipe has room for, and then fails. */
const MANY_FILES = `
const resume = () => process.kill(process.ppid, 'SIGCONT');
process.once('exit', resume);
(await import('node:child_process')).exec('sleep 2; kill -CONT ' + process.ppid);
process.kill(process.ppid, 'SIGSTOP');
for (let n = 0; n < 1_000; n++) await import('./missing-' + n + '.ts').catch(() => {});
await import('./last.ts');
`;

test('the last file of an app that fails is watched, even if the command was slow to listen', async () => {
	await inDirectory({ 'app.ts': `${GREETER}${MANY_FILES}` }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		await dev.says('stderr', WAITING);
		writeFileSync(join(directory, 'last.ts'), '');
		await dev.says('stderr', /last\.ts changed/);
	});
});

test('its configuration is watched too, and an invalid setting is reported', async () => {
	const config = (port: string): string => `export default { port: ${port} };`;
	await inDirectory({ 'app.ts': GREETER, 'flotilla.config.ts': config('0') }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev');
		await dev.url();
		writeFileSync(join(directory, 'flotilla.config.ts'), config('true'));
		await dev.says('stderr', /flotilla\.config\.ts changed/);
		// The port of the first start becomes an argument and overrides that of the file.
		await dev.says('stdout', AGAIN);
		writeFileSync(join(directory, 'flotilla.config.ts'), 'export default { colour: 1 };');
		const reported = await dev.says('stderr', /FLOTILLA_CONFIGURATION: [\s\S]*?Waiting/);
		assert.match(reported, /'colour' in .* is unknown/);
		assert.equal(await dev.stop('SIGTERM'), 0);
	});
});

test('Ctrl-C at a terminal reaches both processes, which end in peace', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		await dev.url();
		const child = runningIn(directory).processId;
		process.kill(child, 'SIGINT');
		assert.equal(await dev.stop('SIGINT'), 130);
		await gone(child);
		assert.ok(!dev.stderr.includes('SIGKILL'));
	});
});

test('the app ends when the command is killed', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		const dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		await dev.url();
		const child = runningIn(directory).processId;
		dev.child.kill('SIGKILL');
		await once(dev.child, 'exit');
		await gone(child);
		assert.throws(() => runningIn(directory), 'it ended in peace');
	});
});

test('the line that is printed calls an operation, and the developer may call every other', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		const url = await dev.url();
		const [, words = ''] = /npx flotilla (call .*)\n/.exec(dev.stdout) ?? [];
		const [command = '', operation = '', input] = words.split(' ');
		const json = input === undefined ? [] : [input.replaceAll("'", '')];
		const result = await flotilla(directory, command, operation, ...json);
		assert.equal(result.code, 0, `${words}\n${result.stderr}`);
		const token = join(directory, '.flotilla/hello/developer-token');
		assert.equal(statSync(token).mode & 0o777, 0o600);
		const authorization = `Bearer ${readFileSync(token, 'utf8').trim()}`;
		const greeting = await fetch(`${url}/v1/greetings/Ada`, { headers: { authorization } });
		assert.equal(greeting.status, 200);
		const line = await dev.says('stderr', /.*GET \/v1\/greetings.*\n/);
		assert.match(line, /^\d\d:\d\d:\d\d\.\d{3} INFO {2}gateway .* 200 .* ms trace=[0-9a-f]{8}\n$/);
		assert.equal(await dev.stop('SIGTERM'), 0);
	});
});

test('the developer calls for any organization, beside the verifier of the app', async () => {
	const files = {
		'app.ts': `import { app, contract, service } from 'flotilla';
			import { z } from 'zod';
			const Desk = contract('desk', { version: 1, queries: { own: { output: z.string(), http: 'GET /own', auth: 'member' } } });
			export default app('desk', [service(Desk, ({ requireTenant }) => ({ queries: { own: () => requireTenant() } }))]);`,
		'flotilla.config.ts': `import { organizations } from '@flotilla/gateway';
			export default { auth: organizations({ tenantOf: (name) => 'id-of-' + name, scopesIn: () => undefined }, async () => undefined) };`,
	};
	await inDirectory(files, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		await dev.url();
		const called = await flotilla(directory, 'call', 'desk.own', '--organization', 'ä', '--json');
		assert.equal(called.stdout, '"id-of-ä"\n', called.stderr);
	});
});

test('an address that others reach has no developer', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0', '--host', '0.0.0.0');
		await dev.says('stdout', /No developer's token: 0\.0\.0\.0 can be reached/);
		assert.throws(() => statSync(join(directory, '.flotilla/hello/developer-token')));
		const rejected = await flotilla(directory, 'call', 'greeter.greet', '{"name":"Ada"}');
		assert.equal(rejected.code, 1);
		assert.match(rejected.stderr, /FLOTILLA_UNAUTHENTICATED/);
		assert.equal(await dev.stop('SIGTERM'), 0);
	});
});

test('with --json the addresses are an object a start, and log lines stay as they are', async () => {
	await inDirectory({ 'app.ts': GREETER }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0', '--json');
		const { url, app, call } = JSON.parse(await dev.says('stdout', /^(.*)\n/));
		assert.equal(app, 'hello');
		assert.match(call, /^npx flotilla call greeter\./);
		await fetch(`${url}/v1/count?to=2`);
		const line = JSON.parse(await dev.says('stderr', /^(\{.*count.*\})\n/m));
		assert.match(line.trace_id, /^[0-9a-f]{32}$/);
		assert.equal(await dev.stop('SIGTERM'), 0);
	});
});

test('a module that calls main() is restarted too, with its arguments', async () => {
	const script = (word: string): string => `
		import { createServer } from 'node:net';
		import { main } from 'flotilla/run';
		await main(async (process) => {
			const server = createServer().listen(0, '127.0.0.1');
			process.print('${word} ' + process.arguments.join());
			return { [Symbol.asyncDispose]: async () => { server.close(); process.print('closed'); } };
		});`;
	await inDirectory({ 'main.ts': script('one') }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', 'main.ts', '--', '--port', '0');
		await dev.says('stdout', /one --port,0\n/);
		writeFileSync(join(directory, 'main.ts'), script('two'));
		await dev.says('stdout', /closed\ntwo --port,0\n/);
		assert.equal(await dev.stop('SIGINT'), 130);
	});
});

test('a missing path is reported at once', async () => {
	await inDirectory({}, async (directory) => {
		const { code, stderr } = await ended(start(directory, 'dev', 'nothing.ts'));
		assert.equal(code, 2);
		assert.match(stderr, /There is no file or directory nothing\.ts/);
	});
});

test('a new file in a directory of migrations restarts the app', async () => {
	const source = `import { migrationsFrom } from 'flotilla/migrations';
		migrationsFrom(new URL('migrations', import.meta.url));
		${GREETER}`;
	await inDirectory({ 'app.ts': source, 'migrations/1_a.sql': '' }, async (directory) => {
		await using dev = new RunningCommand({ directory }, 'dev', '--port', '0');
		await dev.url();
		writeFileSync(join(directory, 'migrations/2_b.sql'), '');
		await dev.says('stderr', /migrations changed/);
	});
});
