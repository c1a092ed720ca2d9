import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proxy } from '../proxy-route.ts';
import { openTestGateway } from '../testing-gateway.ts';
import { Upstream } from './testing-upstream.ts';

const user = { headers: { authorization: 'Bearer user-token-ada' } };

test('another spelling of a path needs the scope of the route that its service would take it for', async () => {
	await using erp = await Upstream.open((_, response) => void response.end('erp'));
	await using other = await Upstream.open((_, response) => void response.end('other'));
	const routes = [
		proxy('/erp/*', { to: erp.origin, auth: 'public' }),
		proxy('/erp/staff/*', { to: erp.origin, auth: 'user' }),
		proxy('/erp/staff/help/*', { to: erp.origin, auth: 'public' }),
		proxy('/erp/admin/*', { to: erp.origin, auth: 'operator' }),
		proxy('/erp/other/*', { to: other.origin, auth: 'operator' }),
	];
	await using gateway = await openTestGateway({ routes });
	const statusOf = async (path: string, init?: RequestInit): Promise<number> => {
		const response = await gateway.fetch(`/erp/${path}`, init);
		await response.text();
		return response.status;
	};
	for (const path of ['admin', 'ADMIN/a', 'admin;x/a', '%41dmin/a?b', 'admin./a', ';x/admin/a'])
		assert.deepEqual([await statusOf(path), await statusOf(path, user)], [401, 403], path);
	assert.equal(erp.requests.length, 0);
	for (const path of ['administration', 'a/admin/b', 'a?/admin/', 'Staff/help/a', 'other'])
		assert.equal(await statusOf(path), 200, path);
	assert.deepEqual([await statusOf('Staff'), await statusOf('Staff', user)], [401, 200]);
});
