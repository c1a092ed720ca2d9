import { fork } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Bench } from './bench.ts';
import { type Ask, asking, stopped } from './child-process.ts';
import { probeEnvironment } from './heap-probes.ts';
import type { Plan } from './plan.ts';
import type { BenchSubject } from './subject.ts';
import type { SubjectCalls } from './subject-process.ts';

const ERROR_TEXT_MAX = 8_192;

/** A subject in its own process. */
export interface SubjectChild {
	readonly listed: BenchSubject;
	readonly ask: Ask<SubjectCalls>;
	/** Asks the process to end, and kills it after a timeout. */
	stop(): Promise<void>;
}

/** Starts the process. The subject starts at the first call. */
export function forkSubject(bench: Bench, listed: BenchSubject, plan: Plan): SubjectChild {
	const file = new URL('./subject-process.ts', import.meta.url);
	const reports = mkdtempDisposableSync(join(tmpdir(), 'bench-heap-'));
	const child = fork(file, [bench.url, listed.id, JSON.stringify(plan)], {
		env: { ...process.env, ...probeEnvironment(reports.path) },
		// Sends samples as typed arrays.
		serialization: 'advanced',
		stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
	});
	// The error output is shown only after a failure, because subjects log the failures that they
	// provoke.
	let errorText = '';
	child.stderr?.setEncoding('utf8').on('data', (text: string) => {
		errorText = (errorText + text).slice(-ERROR_TEXT_MAX);
	});
	const fail = ({ message }: Error): never => {
		const name = `${bench.name}: ${listed.subject} (${listed.variant})`;
		throw new Error(`${name}: ${message}\n${errorText}`.trimEnd());
	};
	const ask = asking<SubjectCalls>(child);
	return {
		listed,
		ask: (name, ...values) => ask(name, ...values).catch(fail),
		stop: () => {
			if (child.connected) child.disconnect();
			return stopped(child).finally(() => reports.remove());
		},
	};
}
