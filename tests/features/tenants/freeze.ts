// `node freeze.ts`, in a checkout of 29348c29, has made the archives that `earlier-data.ts` opens. They never change.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { files, newPlace, type Place, runIn } from '../../upgrades/released/frozen-data.ts';
import { office } from './testing-office.ts';
import { filed, officeFor, runAt } from './testing-tenants.ts';

async function work(place: Place): Promise<void> {
	const rejected = new Set(['stuck event', 'stuck job', 'opened stuck']);
	await using fleet = await runAt(place, office({ rejected }));
	const [acme, globex, guest] = [
		officeFor(fleet, 'acme'),
		officeFor(fleet, 'glöbex@100%'),
		officeFor(fleet),
	];
	await acme.open({ id: 'of-acme', text: 'a' });
	await acme.open({ id: 'stuck', text: 'stuck' });
	await guest.open({ id: 'of-nobody', text: 'n' });
	await guest.pay({ id: 'early', text: 'prepaid' });
	await acme.note({ id: 'of-acme', text: 'first' });
	await guest.note({ id: 'of-acme', text: 'by a webhook' });
	await guest.note({ id: 'of-nobody', text: 'catalog' });
	await acme.note({ id: 'of-both', text: 'one' });
	await globex.note({ id: 'of-both', text: 'two' });
	await globex.note({ id: 'of-globex', text: 'own' });
	await acme.join({ id: 'ada', text: 'Ada of acme' });
	await acme.join({ id: 'bob', text: 'Bob of acme' });
	await acme.forget({ id: 'bob' });
	await acme.visit({ id: 'acme/home' });
	await guest.visit({ id: 'home' });
	for (let turn = 0; turn < 3; turn++) await acme.hold({ id: 'report' });
	await acme.post({ id: 'key', text: 'stuck event' });
	await globex.post({ id: 'key', text: 'event of globex' });
	await acme.post({ id: 'key', text: 'second event' });
	await acme.send({ id: 'key', text: 'stuck job' });
	await globex.send({ id: 'key', text: 'job of globex' });
	await acme.send({ id: 'key', text: 'second job' });
	await filed(fleet, 'acme: opened a', 'undefined: opened n', 'acme: forgotten');
	// Until the failing event is parked.
	await sleep(4_000);
}

for (const kind of ['sqlite', 'postgres'] as const) {
	await using opened = new AsyncDisposableStack();
	const place = await newPlace(opened, kind);
	await work(place);
	writeFileSync(join(place.directory, files.time), new Date().toISOString());
	if (place.url) runIn(place, 'pg_dump', '--no-owner', '--file', files.dump, place.url);
	const archive = join(import.meta.dirname, `29348c29-${kind}.tar.gz`);
	runIn(place, 'tar', '-czf', archive, ...readdirSync(place.directory));
}
