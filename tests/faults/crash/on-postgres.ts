import { randomBytes } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { testServers } from '../../../packages/engines/postgres/src/testing-server.ts';

/**
 * Defines a test with its own schemas for these services, and drops them afterwards. Skips it without a server.
 *
 * @param options.isAlone Starts a separate server, if the binaries are on this machine.
 */
export function testOnPostgres(
	name: string,
	services: readonly string[],
	work: (
		database: { readonly url: string; readonly prefix: string },
		t: TestContext,
	) => Promise<void>,
	{ isAlone = false } = {},
): void {
	const shared = process.env.FLOTILLA_POSTGRES_URL ?? '';
	test(name, { skip: shared === '' && 'FLOTILLA_POSTGRES_URL is not set' }, async (t) => {
		await using servers = isAlone ? await testServers(shared) : undefined;
		const url = servers === undefined ? shared : (await servers.start()).url;
		const prefix = `test_${randomBytes(4).toString('hex')}_`;
		try {
			await work({ url, prefix }, t);
		} finally {
			const databases = postgres({ url, layout: 'schema', prefix });
			const broom = await databases.open('broom', { directory: '' });
			const drops = [...services, 'broom'].map(
				(service) => `drop schema if exists ${prefix}${service} cascade`,
			);
			await broom.exclusive((session) => session.script(drops.join(';')));
			await broom.close();
		}
	});
}
