import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DiskFile, FaultName } from 'flotilla/engine';
import { SimulatedDisk } from '../disk/simulated-disk.ts';
import { clockOf } from '../kernel/clock.ts';
import { run, testingKernel } from '../kernel/testing-kernel.ts';
import { SimulatedNetwork } from '../network/simulated-network.ts';
import { FleetOfMachines } from './fleet-of-machines.ts';
import type { StartApp } from './machine.ts';

/** Bugs that the counter below can have. */
type Bug = 'reads once' | 'trusts the last line' | 'is impatient';

/**
 * Runs a counter without an app: it reports each number after it is on disk. The
 * process is stopped repeatedly, and its successors continue.
 */
async function count(seed: number, fault: FaultName | undefined, bug?: Bug) {
	const faults = fault === undefined ? [] : ([[fault, 10]] as const);
	const kernel = testingKernel({ seed, faults, entries: 100_000 });
	const network = new SimulatedNetwork({ kernel });
	const stored = new SimulatedDisk({
		kernel,
		machine: 'counter',
		fail: (process, how) => machines.fail(process, how),
	});
	const machines = new FleetOfMachines({
		kernel,
		network,
		died: (_machine, process, how) => stored.processDied(process, how),
		diskTaken: (process) => stored.detach(process),
	});
	let said = 0;
	let closes = 0;
	const wrong: string[] = [];
	const numbersIn = async (file: DiskFile): Promise<readonly number[]> => {
		const read = async () => Buffer.from(await file.read(0, await file.sizeBytes())).toString();
		let text = await read();
		// A read may return wrong data, but not twice the same.
		if (bug !== 'reads once') for (let last = ''; last !== text; text = await read()) last = text;
		const lines = text.split('\n').filter((line) => line !== '');
		const isWhole = (line: string) => /^(\d+) \1 end$/.test(line);
		const whole = lines.filter((line) => bug !== undefined || isWhole(line));
		return whole.map((line) => Number(line.split(' ')[1] ?? 0));
	};
	const start: StartApp = async (process) => {
		const disk = stored.of(process);
		await disk.makeDirectory('/data');
		let last = 0;
		const startedMs = kernel.nowMs;
		for (const name of (await disk.list('/data')) ?? []) {
			const numbers = await numbersIn(await disk.open(`/data/${name}`));
			if (bug === 'trusts the last line') last = numbers.at(-1) ?? last;
			else last = Math.max(last, ...numbers);
		}
		if (bug === 'is impatient' && kernel.nowMs - startedMs > 500) last = 0;
		if (!(last >= said)) wrong.push(`said ${said}, and found ${last}`);
		const name = `/data/log-${String(process.incarnation).padStart(4, '0')}`;
		const file = await disk.open(name, { create: true });
		await disk.syncDirectory('/data');
		let stops = false;
		const counted = (async () => {
			while (!stops) {
				last += 1;
				await file.append(Buffer.from(`${last} ${last} end\n`));
				await file.sync();
				said = last;
				await new Promise<void>((resolve) => clockOf(kernel, process).setTimer(5, resolve));
			}
		})();
		return {
			ready: () => Promise.resolve(),
			close: async () => {
				stops = true;
				await counted;
				closes += 1;
			},
		};
	};
	machines.add({ name: 'counter', role: 'instance', clock: { offsetMs: 0, drift: 0 }, start });
	for (let stop = 1; stop <= 20; stop++) {
		kernel.after(stop * 100, undefined, 'test', 'stop', () => machines.stop('counter'));
	}
	await run(kernel, 2_500);
	return { wrong, said, closes, faults: kernel.faults.records, entries: kernel.trace.entries };
}

const cases: readonly (readonly [fault: FaultName, bug: Bug, text: RegExp])[] = [
	['disk.slow', 'is impatient', /^counter: the disk stalls on a request for \/data/],
	['disk.bit-rot', 'reads once', /^counter: a read gives a flipped bit of \/data\/log-\d+$/],
	['disk.power-loss', 'trusts the last line', /^counter: the power goes during a sync of \/data/],
];

for (const [fault, bug, text] of cases) {
	test(`${fault} finds a process that ${bug}, and nothing else does`, async () => {
		let found = 0;
		let said = 0;
		for (let seed = 1; seed <= 8; seed++) {
			const correct = await count(seed, fault);
			assert.deepEqual(correct.wrong, [], `seed ${seed}`);
			said += correct.said;
			for (const record of correct.faults) assert.match(record.text, text);
			const struck = correct.entries.filter(({ kind }) => kind === 'fault');
			assert.equal(struck.length, correct.faults.length);
			found += (await count(seed, fault, bug)).wrong.length;
		}
		assert.ok(found > 0 && said > 100, `${found} wrong, ${said} said`);
		const calm = await count(1, undefined, bug);
		assert.deepEqual([calm.wrong, calm.faults], [[], []]);
		assert.ok(calm.closes === 20, 'it is asked to stop, and starts again');
	});
}

test('a failed sync ends the process, and its successor continues', async () => {
	for (let seed = 1; seed <= 5; seed++) {
		const { wrong, faults, said } = await count(seed, 'disk.sync-failure');
		assert.deepEqual(wrong, []);
		assert.ok(faults.length > 0 && said > 5);
	}
});
