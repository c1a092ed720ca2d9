// `node freeze.ts`, in a checkout of 29348c29, has made the archives that `earlier-data.ts` opens. They never change.
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runAt } from '../../features/tenants/testing-tenants.ts';
import { files, newPlace, type Place, runIn } from '../released/frozen-data.ts';
import { principalOf } from './testing-effects.ts';
import { InCents, onlyInCents } from './till.ts';

async function work(place: Place): Promise<void> {
	const failing = new Set(['audited', 'subscribed']);
	const reach = (at: string): void => {
		if (failing.has(at)) throw new Error(`interrupted at ${at}`);
	};
	await using fleet = await runAt(place, onlyInCents({ waitMs: 4_000, reach }));
	const payments = fleet.client(InCents, { principal: principalOf('acme') });
	const subscribe = (ref: string) =>
		payments
			.subscribe({ ref, amount: 700 }, { idempotencyKey: ref, timeoutMs: 300 })
			.catch(() => {});
	await subscribe('in a step');
	await sleep(4_500);
	await subscribe('asleep');
	const { id } = await payments.pay({ ref: 'paid', amount: 500 }, { idempotencyKey: 'paid' });
	writeFileSync(join(place.directory, 'command-id'), id);
	await payments.remindLater({ ref: 'delayed', amount: 300 });
	failing.add('charged');
	await payments.payLater({ ref: 'in a job', amount: 900 });
	await sleep(500);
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
