import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { promisify } from 'node:util';

const flotilla = `'${process.execPath}' --conditions=flotilla-src '${import.meta.dirname}/../../../flotilla/bin/flotilla.js'`;
const template = `${import.meta.dirname}/../../templates/app/src`;
const app = `--app '${template}/contracts.ts'`;

async function urlOf({ stdout }: { readonly stdout: NodeJS.ReadableStream }): Promise<string> {
	return JSON.parse((await createInterface(stdout)[Symbol.asyncIterator]().next()).value ?? '').url;
}

test('the commands run a mesh: an agent outlives its command, and a control plane a mistake in its file', async () => {
	await using directory = await mkdtempDisposable(`${tmpdir()}/mesh-`);
	const cwd = directory.path;
	const shell = async (line: string) =>
		(await promisify(execFile)('sh', ['-c', line], { cwd })).stdout;
	const write = (to: string) =>
		writeFile(
			`${cwd}/mesh.mjs`,
			`export default { domain: 'a.internal', external: ['erp'], allow: [{ from: 'gateway', to: '${to}' }] };`,
		);
	await write('erp');
	using opened = new DisposableStack();
	const control = spawn(
		'sh',
		['-c', `exec ${flotilla} mesh serve mesh.mjs ${app} --listen 127.0.0.1:0 --json`],
		{ cwd },
	);
	opened.defer(() => control.kill('SIGKILL'));
	const url = await urlOf(control);

	const join = `eval "$(${flotilla} mesh join erp --mesh ${url} --out "it's")" && cat "$GRPC_XDS_BOOTSTRAP"`;
	await assert.rejects(
		shell(join),
		({ stderr }) => /no certificate yet/.test(stderr) && !/cat:/.test(stderr),
	);
	const bootstrap = await shell(
		`export FLOTILLA_JOIN_TOKEN="$(${flotilla} mesh token erp)"; ${join}`,
	);
	const agent = Number(await readFile(`${cwd}/it's/agent.pid`, 'utf8'));
	opened.defer(() => process.kill(agent, 'SIGKILL'));
	assert.match(bootstrap, /xds\.sock/);
	const exported = JSON.parse(
		await shell(`${flotilla} mesh export linkerd mesh.mjs ${app} --namespace a`),
	);
	assert.equal(exported.items[0].kind, 'Server');

	await write('epr');
	for await (const line of createInterface(control.stderr))
		if (line.includes('Revision 1 holds')) break;
	assert.match(await shell(`${flotilla} mesh status`), /Did you mean 'erp'[\s\S]*erp-\w+ +erp +1 /);

	const to = `--to 127.0.0.1:1 --port 0 --mesh ${url} --json`;
	const line = `export FLOTILLA_JOIN_TOKEN="$(${flotilla} mesh token erp)"; exec ${flotilla} mesh proxy erp ${to}`;
	const proxy = spawn('sh', ['-c', line], { cwd });
	opened.defer(() => proxy.kill('SIGKILL'));
	assert.match(
		await (await fetch(`${await urlOf(proxy)}/nothing/`)).text(),
		/no instance of 'nothing'/,
	);
	const { authorities, processes } = JSON.parse(await shell(`${flotilla} mesh rotate --json`));
	assert.deepEqual([authorities.length, processes.length], [2, 2]);
	const left = await shell(`${flotilla} mesh remove ${processes[0].name}`);
	assert.deepEqual(left.match(/erp-\w+/g), [processes[1].name]);
	await assert.rejects(
		shell(`FLOTILLA_MESH=${url} ${flotilla} up '${template}/app.ts' --data up --port 0`),
		/no certificate yet.*flotilla mesh token gateway,/,
	);
});
