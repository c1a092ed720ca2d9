import { dirname, resolve, sep } from 'node:path';
import {
	exitCodes,
	findProject,
	Interruption,
	projectAround,
	UsageError,
} from '@flotilla/server/cli';
import { readSettings, runLimitsOf } from '@flotilla/server/settings';
import { type BatchResult, runBatch } from '@flotilla/simulator';
import { isFlotillaError } from 'flotilla';
import { hasNoSuccess } from './coverage-lines.ts';
import { JsonLines } from './json-lines.ts';
import { type Configured, requestOf, type SimArguments, type SimRequest } from './request.ts';
import { EXAMPLE } from './simulation-files.ts';
import { snapshotOf } from './snapshot.ts';
import { TextView } from './text-view.ts';
import { TraceView } from './trace-view.ts';
import { searchForOrphans } from './unclaimed-regressions.ts';
import type { View } from './view.ts';

/** @returns The exit code. */
export async function runSim(path: string, typed: SimArguments): Promise<number> {
	if (typed.demo !== undefined) {
		if (path !== '.') throw new UsageError(`--demo has its own services: leave out ${path}.`);
		const { showCap } = await import('./cap/demo.ts');
		return showCap(typed);
	}
	if (typed.cores !== undefined) {
		if (path !== '.') throw new UsageError(`--cores runs no services: leave out ${path}.`);
		const { runCores } = await import('./cores.ts');
		return runCores(typed.cores, typed);
	}
	if (typed.svg) throw new UsageError('--svg draws a run of cores: add --cores raft.');
	const request = requestOf(path, typed, await configuredFor(path, typed));
	const view = viewOf(request, typed);
	for (const warning of request.snapshot?.warnings ?? []) view.output?.(`${warning}\n`);
	const orphansOf = searchForOrphans(path, request);
	using interruption = new Interruption();
	try {
		const result = await runBatch({ ...request.batch, signal: interruption.signal, on: view });
		if (typed.rollout !== undefined) requireRolled(result, view);
		view.ended(result);
		const unclaimed = result.isStopped ? [] : await orphansOf(result, interruption.signal);
		for (const { text } of unclaimed) view.output?.(`${text}\n`);
		const hasLostOne = typed.strict === true && unclaimed.some(({ isCertain }) => isCertain);
		if (hasLostOne) view.output?.('With --strict, that fails the run.\n');
		if (typed.focus !== undefined) remarkOnFocus(typed.focus, result, view);
		return (
			interruption.exitCode ?? (hasLostOne ? exitCodes.found : exitCodeOf(result, request, typed))
		);
	} catch (error) {
		view.abandoned?.();
		throw withExample(error);
	}
}

async function configuredFor(path: string, { from }: SimArguments): Promise<Configured> {
	const project = projectAround(path);
	const config = await readSettings(project, {});
	const ofProject =
		typeof config.app === 'string' ? resolve(project.directory, config.app) : project.usualModule;
	const app = appOfDirectory(resolve(path), { directory: project.directory, app: ofProject });
	const common = { limits: runLimitsOf(config), settings: config.settings, app };
	return from === undefined ? common : { ...common, ...(await snapshotOf(from, config)) };
}

/** A directory stands for the app in it. Only the current one may also stand for the project around it, as in other commands. */
function appOfDirectory(
	directory: string,
	project: { readonly directory: string; readonly app: string | undefined },
): string | undefined {
	const { app } = project;
	if (directory === project.directory || (app && dirname(app) === directory)) return app;
	const mayBeProject = app?.startsWith(directory + sep) || directory === process.cwd();
	return usualModuleIn(directory) ?? (mayBeProject ? app : undefined);
}

/** A directory may have an app without being a package. */
function usualModuleIn(path: string): string | undefined {
	try {
		return findProject(path).usualModule;
	} catch {
		return undefined;
	}
}

function viewOf(request: SimRequest, typed: SimArguments): View {
	if (request.shows === 'json') return new JsonLines(request, typed);
	return request.shows === 'trace' ? new TraceView(request, typed) : new TextView(request, typed);
}

/** Names the simulations that say nothing about a rollout. @throws {UsageError} These are all. */
function requireRolled(
	{ simulations, rolled, findings, isStopped }: BatchResult,
	view: View,
): void {
	const names = simulations.filter((one) => !rolled.includes(one)).map(({ name }) => name);
	if (names.length === 0 || findings.length > 0 || isStopped) return;
	const text =
		`These simulations did not test the rollout: ${names.join(', ')}. ` +
		'A scenario needs the fault process.stop or process.crash, and must still call when the new version starts. A shorter --for starts it earlier.';
	if (rolled.length === 0) throw new UsageError(text);
	view.output?.(`${text}\n`);
}

/** A typo is no error, because a step in a function of the app is unknown until it has run. */
function remarkOnFocus(focus: string, { coverage }: BatchResult, view: View): void {
	const [address, part] = focus.split(':');
	const names = coverage.map(({ name }) => name).filter((name) => name.startsWith(`${address}:`));
	if (part === undefined || names.includes(focus)) return;
	const known = names.length === 0 ? '' : ` It has: ${[...new Set(names)].join(', ')}.`;
	view.output?.(
		`--focus ${focus} is neither a declared error nor a known step of ${address}.${known}\n`,
	);
}

function exitCodeOf(
	{ findings, warnings, never, neverCounts, coverage }: BatchResult,
	{ batch }: SimRequest,
	{ strict }: SimArguments,
): number {
	// A fix may reject all calls of a saved finding.
	if (strict && batch.saved === undefined && hasNoSuccess(coverage)) return exitCodes.found;
	const found = findings.length + (neverCounts ? never.length : 0) + (strict ? warnings.length : 0);
	return found === 0 ? exitCodes.ok : exitCodes.found;
}

function withExample(error: unknown): unknown {
	if (!isFlotillaError(error, 'FLOTILLA_SIM_INVALID')) return error;
	return error.message.includes('exports no simulation')
		? new UsageError(`${error.message}\n\n${EXAMPLE}`)
		: error;
}
