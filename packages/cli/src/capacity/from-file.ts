import { UsageError } from '@flotilla/server/cli';
import { readTextFile } from 'flotilla/internal';
import type { Usage } from '../load/usage.ts';
import type { Measurement } from './plan.ts';

/** @throws {UsageError} The file is not one of `flotilla load --out`. */
export function readMeasurement(path: string): Measurement {
	try {
		const { format, rate, processes } = JSON.parse(readTextFile(path));
		if (format !== 1) throw new Error(`its format is ${format}, not 1`);
		const hasProcesses =
			Array.isArray(processes) && processes.length > 0 && processes.every(isUsage);
		if (!(hasProcesses && Number.isFinite(rate) && rate > 0))
			throw new Error('metrics are missing');
		return { rate, processes };
	} catch (error) {
		throw new UsageError(
			`${path} is no measurement: ${(error as Error).message}. Make one with \`flotilla load --out\`.`,
		);
	}
}

function isUsage({ services, cores, busy, transactions, memoryMiB }: Usage): boolean {
	return (
		Array.isArray(services) &&
		[cores, busy, transactions, memoryMiB].every((one) => Number.isFinite(one) && one >= 0)
	);
}
