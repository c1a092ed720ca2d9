import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { dropDatabases, openPlaces, skip, url } from '../faults/backup/testing-places.ts';
import { environmentOf } from '../packaging/commands.ts';
import { fencesOf } from './fences.ts';
import { Follower } from './tutorial.ts';

const page = new URL('../../docs/start/grow-to-postgresql.md', import.meta.url);
const aMinuteAgo = '--import=data:text/javascript,Date.now=(now=>()=>now()-60000)(Date.now)';

test('orders, sleeping sagas and delayed jobs follow the tutorial to PostgreSQL', {
	skip,
}, async () => {
	await using places = openPlaces();
	const [project, name] = [places.newPath(), `bakery${process.pid}`];
	mkdirSync(project);
	writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
	symlinkSync(join(import.meta.dirname, '../../node_modules'), join(project, 'node_modules'));
	places.defer(() => dropDatabases(`${name}_`));
	const env = {
		...environmentOf(process.execPath),
		HOME: places.newPath(),
		DATABASE_URL: url,
		FLOTILLA_TELEMETRY: 'off',
		FLOTILLA_PORT: '0',
		// The first half runs in the past, so that the second need not wait for the oven.
		NODE_OPTIONS: aMinuteAgo,
	};
	const follower = places.use(new Follower(project, env, /^ {2}Health /m));
	for (const step of fencesOf(page)) {
		if (step.words.includes('stopped')) env.NODE_OPTIONS = '';
		const code = step.code
			.replaceAll('npx ', 'node_modules/.bin/')
			.replace("app('bakery'", `app('${name}'`);
		await follower.follow({ ...step, code });
	}
});
