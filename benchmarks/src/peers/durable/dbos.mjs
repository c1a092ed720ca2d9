// The trips of ../../saga on DBOS.
import { DBOS } from '@dbos-inc/dbos-sdk';
import { steps } from '../../saga/trips.ts';
import { newPool } from './pool.mjs';

class Rejected extends Error {}

/** @type {import('../../saga/trips.ts').TripsModule['open']} */
export async function open({ databaseUrl, callsServices, work }) {
	const [services, system] = [newPool(databaseUrl), newPool(databaseUrl)];
	for (const name of steps) {
		await services.query(
			`create table if not exists ${name} (trip text primary key, amount bigint not null)`,
		);
	}
	// A step may run twice, so a service has to recognise its caller.
	const take = async (name, amount) => {
		if (callsServices) {
			const text = `insert into ${name} (trip, amount) values ($1, $2) on conflict do nothing`;
			await services.query({ name: `take ${name}`, text, values: [DBOS.workflowID, amount] });
		}
		return work.take(amount);
	};
	const release = async (name) => {
		if (callsServices) {
			await services.query(`delete from ${name} where trip = $1`, [DBOS.workflowID]);
		}
		work.release();
	};
	const book = DBOS.registerWorkflow(
		async ({ amount, isRejected }) => {
			const undos = [];
			try {
				let sum = 0;
				for (const name of steps) {
					undos.unshift(() => release(name));
					sum += await DBOS.runStep(() => take(name, amount), { name });
				}
				if (isRejected) throw new Rejected();
				return sum;
			} catch (error) {
				for (const undo of undos) await DBOS.runStep(undo, { name: 'undo' });
				if (error instanceof Rejected) return;
				throw error;
			}
		},
		{ name: 'book' },
	);
	DBOS.setConfig({
		name: 'trips',
		logLevel: 'error',
		systemDatabaseUrl: databaseUrl,
		systemDatabasePool: system,
	});
	await DBOS.launch();
	return {
		book: async (workflowID, trip) =>
			(await DBOS.startWorkflow(book, { workflowID })(trip)).getResult(),
		close: async () => {
			await DBOS.shutdown();
			await Promise.all([services.end(), system.end()]);
		},
	};
}
