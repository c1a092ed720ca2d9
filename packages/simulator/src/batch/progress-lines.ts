import { printableLines } from '../findings/test-runner.ts';
import type { BatchListener } from './results.ts';

const PRINT_EVERY_MS = 10_000;

interface Output {
	readonly nowMs: () => number;
	readonly print: (line: string) => void;
}

const real: Output = { nowMs: () => performance.now(), print: (line) => console.error(line) };

/**
 * Prints the progress of a batch to standard error as plain lines, at most one in ten seconds. A test
 * runner shows nothing until a test has ended.
 */
export function progressLines(title: string, { nowMs, print }: Output = real): BatchListener {
	let [planned, runs, failed, printedMs] = [0, 0, 0, 0];
	const report = (activity = ''): void => {
		if (nowMs() - printedMs < PRINT_EVERY_MS) return;
		printedMs = nowMs();
		print(`${title}: ${runs}/${planned} runs, ${failed} failed${activity}`);
	};
	return {
		skipped: (remark) => print(printableLines(remark)),
		planned(_, count) {
			[planned, runs, failed, printedMs] = [count, 0, 0, nowMs()];
		},
		ran({ failures, remark }) {
			if (remark !== undefined) print(printableLines(remark));
			runs++;
			if (failures.length > 0) failed++;
			report();
		},
		shrinking: ({ seed }, attempts) => report(`, shrinking seed ${seed}: attempt ${attempts}`),
	};
}
