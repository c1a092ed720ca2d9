// `node freeze.ts VERSION`: keeps the data of an app that was stopped in the middle of its work, for `reopen.ts`.
// `npm run release` runs it. An archive never changes.
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Orders } from './bakery.ts';
import {
	archiveOf,
	type Engine,
	files,
	mailsOf,
	newPlace,
	type Place,
	runIn,
	start,
} from './frozen-data.ts';

async function work(place: Place): Promise<void> {
	await using fleet = await start(place, 'plum');
	const orders = fleet.client(Orders);
	await orders.place({ cake: 'apple' }, { idempotencyKey: 'first' });
	await orders.place({ cake: 'plum' });
	await orders.like();
	await orders.ordered({ cake: 'apple' });
	// One confirmation, and the first step of both sagas.
	await mailsOf(fleet, 3);
}

async function freeze(archive: string, engine: Engine): Promise<void> {
	await using opened = new AsyncDisposableStack();
	const place = await newPlace(opened, engine);
	await work(place);
	writeFileSync(join(place.directory, files.time), new Date().toISOString());
	if (place.url) runIn(place, 'pg_dump', '--no-owner', '--file', files.dump, place.url);
	runIn(place, 'tar', '-czf', archive, ...readdirSync(place.directory));
}

const [version] = process.argv.slice(2);
if (version === undefined) throw new Error('Name the version.');
// A patch release changes no format.
const minor = version.split('.').slice(0, 2).join('.');
for (const engine of ['sqlite', 'postgres'] as const) {
	const archive = archiveOf(minor, engine);
	if (!existsSync(archive)) await freeze(archive, engine);
}
