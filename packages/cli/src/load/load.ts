import { setTimeout } from 'node:timers/promises';
import {
	exitCodes,
	Interruption,
	printRows,
	quantity,
	table,
	UsageError,
} from '@flotilla/server/cli';
import { writeText } from '../contract/write-text.ts';
import { callerOf } from './caller.ts';
import { type Sample, steadyLoad } from './steady-load.ts';
import { failuresOf, type Summary, summaryOf } from './summary.ts';
import { measureProcesses } from './usage.ts';

export interface LoadOptions {
	/** Calls a second. */
	readonly rate: number;
	/** Milliseconds. */
	readonly for?: number;
	readonly url?: string;
	readonly data?: string;
	readonly out?: string;
	readonly json?: boolean;
}

const FOR_MS = 30_000;
/** The result of each call stays in memory. */
const CALLS_MAX = 2_000_000;
/** The cost of this first part of a test does not count: Node still compiles. */
const WARM_UP_SHARE = 1 / 3;

/**
 * Calls an operation at a steady rate, and prints the percentiles of each second and of the whole test.
 *
 * @returns The exit code.
 * @throws {UsageError} The operation fails without a load, too, or the processes cannot be measured.
 */
export async function load(
	operation: string,
	input: string | undefined,
	options: LoadOptions,
): Promise<number> {
	const { rate, for: forMs = FOR_MS, url, data, out, json } = options;
	if (forMs < 1_000 || (rate * forMs) / 1_000 > CALLS_MAX) {
		throw new UsageError(
			`A test lasts at least 1s, and has at most ${quantity(CALLS_MAX, 'call')}. Change --for.`,
		);
	}
	if (url !== undefined && out !== undefined) {
		throw new UsageError(
			'--out measures the processes of this machine: use --data instead of --url.',
		);
	}
	const send = await callerOf(operation, input, options);
	const failure = await send();
	if (failure !== undefined)
		throw new UsageError(`${operation} fails without a load, too: ${failure}.`);
	using interruption = new Interruption();
	const wait = (ms: number) =>
		setTimeout(ms, undefined, { signal: interruption.signal }).catch(() => {});
	const over = new AbortController();
	using live = liveLines();
	const sending = steadyLoad({ send, rate, signal: over.signal, onSample: live.add });
	await wait(forMs * WARM_UP_SHARE);
	const measured = out === undefined ? undefined : await measureProcesses(data);
	await wait(forMs * (1 - WARM_UP_SHARE));
	const processes = await measured?.();
	over.abort();
	const samples = await sending;
	const [summary, failures] = [summaryOf(samples), failuresOf(samples)];
	printRows([{ operation, rate, ...summary, failures }], json, () =>
		table([
			['in all', lineOf(summary)],
			...Object.entries(failures).map(([why, count]) => [`${count}`, why]),
		]),
	);
	const code = interruption.exitCode ?? (summary.failed === 0 ? exitCodes.ok : exitCodes.found);
	if (out === undefined) return code;
	if (code === exitCodes.ok)
		writeText(out, `${JSON.stringify({ format: 1, operation, rate, processes }, null, '\t')}\n`);
	else
		console.error(
			`${out} was not written: only a complete test without failures measures the cost.`,
		);
	return code;
}

/** Prints a line each second about the calls that ended in it. */
function liveLines(): Disposable & { readonly add: (sample: Sample) => void } {
	const samples: Sample[] = [];
	const startMs = performance.now();
	const timer = setInterval(() => {
		const second = `${Math.round((performance.now() - startMs) / 1_000)} s`;
		console.error(`${second.padStart(6)}  ${lineOf(summaryOf(samples.splice(0)))}`);
	}, 1_000);
	return {
		add: (sample) => void samples.push(sample),
		[Symbol.dispose]: () => clearInterval(timer),
	};
}

function lineOf({ requests, failed, p50Ms, p99Ms, longestMs }: Summary): string {
	const ms = (value: number | null): string => `${(value?.toFixed(1) ?? '-').padStart(6)} ms`;
	return `${`${requests}`.padStart(6)} calls  ${failed} failed  p50 ${ms(p50Ms)}  p99 ${ms(p99Ms)}  longest ${ms(longestMs)}`;
}
