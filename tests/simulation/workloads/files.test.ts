import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate } from '@flotilla/simulator';
import { Documents } from '../../features/files/app.ts';
import { quiet } from '../quiet.ts';

const app = import.meta.resolve('../../features/files/app.ts');
const principal = { subject: 'ada', issuer: 'test', scopes: ['user'], tenant: 'acme' };
const DAY_MS = 86_400_000;

test('a generated workload uploads and downloads files under faults, and leaves no orphan', async () => {
	for (let seed = 1; seed <= (process.env.FLOTILLA_FULL ? 30 : 1); seed++) {
		const { failures } = await simulate(app, { seed }, async (world) => {
			await world.runWorkload({ calls: 60 });
			world.skipTime(2 * DAY_MS);
			// A running process distrusts such a jump of its clock.
			for (const instance of world.instances('documents')) {
				world.faults.crash(instance);
				world.faults.restart(instance);
			}
			const rows = world.rows('documents');
			assert.notDeepEqual(rows`select * from saves`, []);
			world.eventually(
				'only kept files are left',
				() => rows`select * from flotilla_files where state <> 'kept'`.length === 0,
			);
		});
		assert.deepEqual(failures, [], `seed ${seed}`);
	}
});

test('signed URLs work in a simulation until they expire, and bytes go a minute after their file', async () => {
	const { failures } = await simulate(app, { ...quiet, instances: 2 }, async (world) => {
		const documents = world.client(Documents, { principal });
		const states = () =>
			world.rows('documents')`select state from flotilla_files`.map(({ state }) => state);
		const invitation = await documents.invite();
		await world.upload(invitation.url, { type: 'image/png', text: 'scanned' });
		await documents.accept({ id: invitation.id });
		const { url } = await documents.link({ id: 'scan' });
		assert.deepEqual(await world.download(url), {
			name: 'scan.png',
			type: 'image/png',
			text: 'scanned',
		});
		world.skipTime(901_000);
		await assert.rejects(world.download(url), /The URL has expired/);
		const found = await documents.content({ id: 'scan' });
		await documents.remove({ id: 'scan' });
		assert.deepEqual([states(), await found.text()], [['deleted'], 'scanned']);
		world.skipTime(60_000);
		await world.sleep(62_000);
		assert.deepEqual(states(), []);
		await assert.rejects(found.text(), /FLOTILLA_FILE_GONE/);
	});
	assert.deepEqual(failures, []);
});
