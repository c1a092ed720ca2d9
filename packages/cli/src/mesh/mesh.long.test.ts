import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { promisify } from 'node:util';

const flotilla = `'${process.execPath}' --conditions=flotilla-src '${import.meta.dirname}/../../../flotilla/bin/flotilla.js'`;
const app = `--app '${import.meta.dirname}/../../templates/app/src/contracts.ts'`;

test('an agent outlives its command, and a control plane outlives a mistake in its file', async () => {
	await using folder = await mkdtempDisposable(`${tmpdir()}/mesh-`);
	const cwd = folder.path;
	const shell = async (line: string) =>
		(await promisify(execFile)('sh', ['-c', line], { cwd })).stdout;
	const write = (to: string) =>
		writeFile(
			`${cwd}/mesh.mjs`,
			`export default { domain: 'a.internal', foreign: ['erp'], allow: [{ from: 'gateway', to: '${to}' }] };`,
		);
	await write('erp');
	using opened = new DisposableStack();
	const control = spawn(
		'sh',
		['-c', `exec ${flotilla} mesh serve mesh.mjs ${app} --listen 127.0.0.1:0 --json`],
		{ cwd },
	);
	opened.defer(() => control.kill('SIGKILL'));
	const { url } = JSON.parse(
		(await createInterface(control.stdout)[Symbol.asyncIterator]().next()).value ?? '',
	);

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
});
