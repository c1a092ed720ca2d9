// `node freeze-ledger.ts`, in a checkout of 29348c29, has made the archives that `earlier-data.ts` opens. They never change.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runAt } from '../../features/tenants/testing-tenants.ts';
import { files, newPlace, type Place, runIn } from '../released/frozen-data.ts';
import { ledger, ledgerFor } from './testing-ledger.ts';

async function work(place: Place): Promise<void> {
	await using fleet = await runAt(place, ledger(2));
	const acme = ledgerFor(fleet, 'acme');
	await acme.book({ id: 'frozen' });
	await ledgerFor(fleet).pay({ id: 'early', by: 'a webhook' });
	while ((await acme.entries()).length === 0) await sleep(20);
}

for (const kind of ['sqlite', 'postgres'] as const) {
	await using opened = new AsyncDisposableStack();
	const place = await newPlace(opened, kind);
	await work(place);
	writeFileSync(join(place.directory, files.time), new Date().toISOString());
	if (place.url) runIn(place, 'pg_dump', '--no-owner', '--file', files.dump, place.url);
	const archive = join(import.meta.dirname, `29348c29-ledger-${kind}.tar.gz`);
	runIn(place, 'tar', '-czf', archive, ...readdirSync(place.directory));
}
