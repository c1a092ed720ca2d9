import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FlotillaError } from 'flotilla';
import type { FaultName } from 'flotilla/engine';
import { Kernel } from '../kernel/kernel.ts';
import { MachineProcess } from '../kernel/process.ts';
import { CrashDetector } from './crash-detector.ts';

function isCrashAfter(fault: FaultName): boolean {
	const kernel = new Kernel({ seed: 1, weights: new Map(), entries: 0 });
	kernel.faults.record(`${fault}/a#1`, fault, 'it strikes');
	const process = new MachineProcess(kernel, 'a', 1, { offsetMs: 0, drift: 0 });
	const detector = new CrashDetector({ kernel, expected: [], isDisturbed: () => false });
	const error = new FlotillaError('FLOTILLA_DISK_FAILED', 'The disk has failed.');
	return detector.crashIn(process, 'a@1/put', error, () => false) !== undefined;
}

test('only a fault of the disk, or a twin that takes it, explains a failed disk', () => {
	const faults = ['disk.full', 'process.twin', 'process.crash'] as const;
	assert.deepEqual(faults.map(isCrashAfter), [false, false, true]);
});
