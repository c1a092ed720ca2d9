import assert from 'node:assert/strict';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { ended, inDirectory, startWith } from '../sim/testing-command.ts';

const token = 'the-token-of-the-operators';
const files = {
	'package.json': '{ "type": "module" }',
	'flotilla.config.ts': `console.error(\`holds <\${process.env.FLOTILLA_ADMIN_TOKEN}>\`);
		export default { port: 0, telemetry: 'off', adminToken: '${token}', adminGateways: [] };`,
};

test('of the processes of up only the gateway gets the operator token, from the environment or the file', () =>
	inDirectory(files, async (cwd) => {
		const child = startWith({ cwd, variables: { FLOTILLA_ADMIN_TOKEN: token } }, 'up', '--json');
		const end = ended(child);
		const statuses: Record<string, number> = {};
		try {
			await Promise.race([child.stdout && once(child.stdout, 'data'), end]);
			for (const file of globSync('.flotilla/**/operations.json', { cwd })) {
				const { url, services } = JSON.parse(readFileSync(join(cwd, file), 'utf8'));
				const init = { method: 'POST', headers: { authorization: `Bearer ${token}` }, body: '{}' };
				const { status } = await fetch(`${url}/admin/processes/list`, init);
				statuses[services[0] ?? 'gateway'] = status;
			}
		} finally {
			child.kill();
		}
		const { stderr } = await end;
		assert.deepEqual(statuses, { counter: 401, gateway: 200 }, stderr);
		assert.match(stderr, /counter.*holds <>/);
	}));
