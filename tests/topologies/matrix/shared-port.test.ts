import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { serve } from '@flotilla/server';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import { until } from '../../features/telemetry/testing-telemetry.ts';
import { appNamed } from './testing-app.ts';

function accepts(port = 0): Promise<boolean> {
	const socket = connect(port, '127.0.0.1');
	return once(socket, 'connect')
		.then(
			() => true,
			() => false,
		)
		.finally(() => socket.destroy());
}

test('a member takes no connections of a shared port while it waits for its group', {
	skip: process.platform !== 'linux',
}, async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'shared-port-'));
	const [port, a, b, c] = await freePorts(4);
	const common = {
		app: appNamed('matrix'),
		members: `a=127.0.0.1:${a},b=127.0.0.1:${b},c=127.0.0.1:${c}`,
		transport: { token: 'the token of this test' },
		port,
		reusePort: true,
		logLevel: 'error',
		limits: { drainMs: 1_000 },
	} as const;
	const start = (member: string) =>
		serve({ ...common, member, projectDir: directory.path }, { environment: {} });
	const first = start('a');
	await until(() => accepts(a));
	const whileWaiting = await accepts(port);
	const servers = await Promise.all([first, start('b'), start('c')]);
	const afterwards = await accepts(port);
	await Promise.all(servers.map((server) => server.close()));
	assert.deepEqual({ whileWaiting, afterwards }, { whileWaiting: false, afterwards: true });
});
