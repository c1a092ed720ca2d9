import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileRegistry } from 'flotilla/run';
import { RunningCommand } from '../run/testing-running-command.ts';
import { inDirectory } from '../sim/testing-command.ts';
import { PROCESSES } from './testing-processes.ts';

const database = process.env.FLOTILLA_POSTGRES_URL;
const skip = database === undefined && 'FLOTILLA_POSTGRES_URL is not set';

/** The same app beside an external service, which only the configured registry lists. */
const BESIDE = {
	'app.ts': PROCESSES.replace('\n]);', "\n], { external: [contract('words', { version: 1 })] });"),
	'flotilla.config.ts': `
		import { staticRegistry } from 'flotilla/run';
		export default { transport: { registry: staticRegistry({ words: [{ host: '127.0.0.1', port: 9 }] }) } };`,
};

for (const [how, files] of [
	['only knows the database server', { 'app.ts': PROCESSES }],
	['has a registry for external services', BESIDE],
] as const) {
	test(`a process that ${how} joins the fleet`, { skip }, () => joins(files));
}

async function joins(files: Readonly<Record<string, string>>): Promise<void> {
	await inDirectory(files, async (directory) => {
		const place = { directory, variables: { FLOTILLA_DATABASE: String(database) } };
		await using up = new RunningCommand(place, 'up', '--port', '0');
		const url = await up.url();
		const ask = async (): Promise<number> => {
			const response = await fetch(`${url}/v1/ask`);
			return ((await response.json()) as { readonly i: number }).i;
		};
		const first = await ask();
		const data = join(directory, 'joined');
		await using _joined = new RunningCommand(place, 'run', '--serve', 'who', '--data', data);
		let another = first;
		while (another === first) another = await ask();
	});
}

test('external services find the fleet in the registry file', { skip }, () =>
	inDirectory(BESIDE, async (directory) => {
		const place = { directory, variables: { FLOTILLA_DATABASE: String(database) } };
		await using up = new RunningCommand(place, 'up', '--port', '0');
		await up.url();
		const registry = fileRegistry(join(directory, '.flotilla/processes.instances.json'));
		assert.equal(registry.instancesOf('who@1').length, 1);
	}),
);
