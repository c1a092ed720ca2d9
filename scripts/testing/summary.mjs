// Formats the results of jobs. The output of a test appears only with its failure.
import { availableParallelism } from 'node:os';

const SLOWEST = 10;

const sum = (results, amountOf) => results.reduce((total, result) => total + amountOf(result), 0);
const time = (ms) => `${(ms / 1000).toFixed(1).padStart(6)} s`;
const cpu = (ms) => (ms > 0 ? `${time(ms)} CPU` : '');
const indent = (line) => `    ${line}`;
const section = (title, lines) => (lines.length === 0 ? [] : ['', title, ...lines]);

/** One line for a job that has ended, followed by its failures and, with `verbose`, all its tests. */
export function progressOf(
	{ name, wallMs, cpuMs, failures, transcript },
	{ done, total, verbose },
) {
	const count = `${done}/${total}`.padStart(2 * String(total).length + 1);
	return [
		`${count}  ${failures.length === 0 ? 'ok    ' : 'FAILED'} ${time(wallMs)} ${cpu(cpuMs).padEnd(12)}  ${name}`,
		...(verbose ? transcript.map(indent) : []),
		...failures.flatMap(({ headline, details }) => [`  ✖ ${headline}`, ...details.map(indent)]),
	].join('\n');
}

/** The end of a run. Its last line is `N passed, N failed, N skipped`. */
export function summaryOf(results, { leftOut, wallMs }) {
	const passed = sum(results, (result) => result.passed);
	const failures = results.flatMap((result) => result.failures);
	const reasons = results.flatMap((result) => result.reasons);
	const skipped = [...Map.groupBy(reasons, String)].map(([why, all]) => `  ${all.length} x ${why}`);
	const more = `${leftOut.length} slower files were left out. \`npm run test:all\` runs them with real engines, --all without.`;
	return [
		...(results.length > SLOWEST ? timesOf(results, wallMs) : []),
		...section('Skipped:', skipped),
		...(leftOut.length > 0 ? ['', more] : []),
		// At the end, where people look first.
		...section(
			'FAILED:',
			failures.flatMap(({ headline, details }) => [
				`  ${headline}`,
				...details.slice(0, 12).map(indent),
			]),
		),
		...(passed + failures.length === 0 ? ['', 'No test ran.'] : []),
		'',
		`${passed} passed, ${failures.length} failed, ${reasons.length} skipped`,
	].join('\n');
}

function timesOf(results, wallMs) {
	const cpuOf = (some) => sum(some, ({ cpuMs = 0 }) => cpuMs);
	const slowest = results
		.flatMap(({ durations, files, cpuMs }) =>
			durations.map(([file, ms]) => ({ file, ms, cpuMs: files.length === 1 ? cpuMs : 0 })),
		)
		.sort((one, two) => two.ms - one.ms)
		.slice(0, SLOWEST)
		.map(({ file, ms, cpuMs }) => `${time(ms)} ${cpu(cpuMs).padEnd(12)}  ${file}`);
	const groups = [...Map.groupBy(results, ({ group }) => group)].map(([group, own]) => {
		const files = sum(own, ({ files }) => files.length);
		return `${time(sum(own, (one) => one.wallMs))} ${cpu(cpuOf(own))}  ${group}: ${files} files`;
	});
	const total = `${time(wallMs)} ${cpu(cpuOf(results))}  elapsed on ${availableParallelism()} cores`;
	return [...section('Slowest files:', slowest), ...section('Time:', [...groups, total])];
}
