import { app, service } from 'flotilla';
import { counter, crdts, set } from 'flotilla/crdt';
import { Guests } from './contracts.ts';

const guests = service(Guests, { uses: [crdts] }, ({ crdt }) => {
	const process = crypto.randomUUID();
	const [present, arrivals] = [crdt('present', set), crdt('arrivals', counter)];
	return {
		queries: { look: () => ({ process, present: present.get(), arrivals: arrivals.get() }) },
		commands: {
			arrive: async ({ name }) => {
				// A retried call counts again, so the scenario hears of each run.
				await fetch('https://witness.example/');
				await Promise.all([present.add(name), arrivals.add(1)]);
			},
			leave: ({ name }) => present.remove(name),
		},
	};
});

const party = app('party', [guests]);
export default party;
