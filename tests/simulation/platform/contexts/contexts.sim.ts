import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { places, report, visit } from '../../../../packages/conformance/src/context-app.ts';

const app = import.meta.resolve('./app.ts');
const TENANTS = 4;

async function visitAtOnce(world: World): Promise<void> {
	await world.times(TENANTS, (number) => visit(world, `tenant-${number}`));
	world.eventually('all code has run in its own async context and tenant', async () => {
		// Each instance reports what has run in it.
		const reports = await Promise.all(Array.from({ length: 12 }, () => report(world)));
		const all = (list: 'reached' | 'wrong') => [...new Set(reports.flatMap((one) => one[list]))];
		assert.deepEqual(all('wrong'), []);
		assert.deepEqual(all('reached').sort(), places);
	});
}

export const inOneProcess: Simulation = simulation(
	'tenants share a process',
	app,
	{ instances: 'one process', faults: 'none' },
	visitAtOnce,
);

export const onServer: Simulation = simulation(
	'tenants share a database server',
	app,
	{ instances: 2, faults: 'none' },
	visitAtOnce,
);

export const replicated: Simulation = simulation(
	'tenants share replicated databases',
	app,
	{ replicated: true, faults: 'none' },
	visitAtOnce,
);
