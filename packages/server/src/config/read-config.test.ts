import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { readSettings } from './read-config.ts';

const reference = new URL('../../../../docs/reference/running.md', import.meta.url);

test('variables of the repository are no unknown settings of an app', async () => {
	const [, development = ''] = readFileSync(reference, 'utf8').split(
		'Development of this repository',
	);
	const names = [...development.matchAll(/^\| `(FLOTILLA_\w+)`/gm)].map(([, name = '']) => name);
	assert.ok(names.length > 3, 'the reference lists them');
	const before = { ...process.env };
	const project = {
		directory: tmpdir(),
		configFile: undefined,
		module: 'app.ts',
		usualModule: undefined,
	};
	try {
		for (const name of names) process.env[name] = 'something';
		await readSettings(project, {});
		process.env.FLOTILLA_SCREENSHOT = 'something';
		await assert.rejects(readSettings(project, {}), /FLOTILLA_SCREENSHOT/);
	} finally {
		for (const name of [...names, 'FLOTILLA_SCREENSHOT']) {
			if (before[name] === undefined) delete process.env[name];
			else process.env[name] = before[name];
		}
	}
});

test('the files of a certificate are relative to the configuration', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'settings-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const configFile = join(directory, 'flotilla.config.mjs');
	await writeFile(
		configFile,
		"export default { tls: { certificate: 'gateway.pem', privateKey: 'keys/gateway.key' } };",
	);
	const project = { directory, configFile, module: 'app.ts', usualModule: undefined };
	const { tls } = await readSettings(project, {});
	assert.deepEqual(tls, {
		certificate: join(directory, 'gateway.pem'),
		privateKey: join(directory, 'keys/gateway.key'),
	});
});
