import type { App } from 'flotilla';
import type { SqlRow, SqlStatement } from 'flotilla/engine';
import { isDismissed } from '../checks/dismissals.ts';
import { withTenantRemedy } from '../checks/made-up-tenants.ts';
import type { Suspicion } from '../checks/suspicion.ts';
import { failureOf, suspicionsOf } from '../checks/verdicts.ts';
import { Coverage } from '../coverage/coverage.ts';
import {
	COULD_NOT_RUN,
	type Failure,
	keyOfFailure,
	violationOf,
	withRemedy,
} from '../kernel/assertions.ts';
import { type Kernel, runOutside } from '../kernel/kernel.ts';
import type { CallSite } from '../recording/call-site.ts';
import { type RecordedProcess, recordedApp, startNameOf } from '../recording/recorded-service.ts';
import { Recording } from '../recording/recording.ts';
import { errorOf, type HandlerRun, type RecordedTransaction } from '../recording/records.ts';
import { Sources } from '../recording/sources.ts';
import { type Causes, type Clues, causesOf, causesOfSuspicion } from '../story/causes.ts';
import { invalidRowOf, withIdempotentOption } from '../story/crash-clues.ts';
import { type CheckRead, Evidence } from '../story/evidence.ts';
import { withLine, withSourceLine } from '../story/failure-line.ts';
import { isRun, storyOf } from '../story/story.ts';
import { missingServicesRemedy } from '../workload/missing-services.ts';
import type { CallLog } from '../workload/script/call-log.ts';
import { isJson, type Script } from '../workload/script/script.ts';
import { Slices } from '../workload/script/slices.ts';
import { type CheckMistake, mistakeBehind, mistakeIn } from './check-mistakes.ts';
import { defaults, type SimulateOptions } from './options.ts';
import type { Report } from './report.ts';

export interface ObserverParts {
	readonly kernel: Kernel;
	readonly app: App;
	readonly options: SimulateOptions;
	/** The modules of all versions of the app. */
	readonly appUrls: readonly string[];
	/** The module with the version of the app that a machine runs. */
	readonly appUrlOf: (machine: string) => string;
	/** Reads the committed data. */
	readonly rows: (service: string, statement: SqlStatement) => readonly SqlRow[];
}

/** The call of `always` or `eventually`. */
interface Declaration {
	readonly site: CallSite;
	/** Whether the check is only the text of a query, which no stack locates. */
	readonly isText?: boolean;
}

/** The last evaluation of an `always` or an `eventually`. */
interface Evaluation {
	readonly check: () => unknown;
	readonly reads: readonly CheckRead[];
	readonly startMs: number;
	isAsynchronous: boolean;
}

interface Explained {
	readonly failure: Failure;
	readonly causes: Causes;
}

/** Watches a run without taking part in it. At its end it has the coverage, the warnings and the stories. */
export class Observer {
	readonly recording: Recording;
	readonly coverage: Coverage;
	readonly evidence: Evidence = new Evidence();
	readonly #parts: ObserverParts;
	/** By the name of the check. */
	readonly #evaluations = new Map<string, Evaluation>();
	/** By the name of the check, for its last evaluation that has ended. */
	readonly #mistakes = new Map<string, Required<CheckMistake> | undefined>();
	readonly #warnings = new Map<
		string,
		{ readonly failure: Failure; readonly run: HandlerRun | undefined }
	>();
	/** Those of the first failure. */
	#clues: Omit<Clues, 'message'> | undefined;
	/** Where it was thrown, if that was outside of a handler. */
	#thrown: CallSite | undefined;
	/** One for each generated workload. */
	readonly #logs: CallLog[] = [];

	constructor(parts: ObserverParts) {
		this.#parts = parts;
		const sources = new Sources(parts.options.replacements, parts.appUrls);
		this.recording = new Recording(parts.kernel, sources);
		this.coverage = new Coverage(parts.app, parts.rows);
		if (parts.options.entries || parts.options.warnings || parts.options.oracles)
			this.recording.start();
	}

	/** Switches on the built-in checks. */
	startChecks(log: CallLog): void {
		this.#logs.push(log);
		this.recording.start();
	}

	/** Wraps the app of a process. */
	watched(app: App, process: Pick<RecordedProcess, 'machine' | 'currentContext'>): App {
		const { recording, coverage } = this;
		const onSaga = coverage.saga.bind(coverage);
		return coverage.watched(recordedApp(coverage.searched(app), { ...process, recording, onSaga }));
	}

	/** Evaluates a check of the scenario, and remembers the rows that it reads. */
	evaluate(name: string, check: () => unknown, { site, isText }: Declaration): unknown {
		this.evidence.begin();
		const { reads } = this.evidence;
		const evaluation = { check, reads, startMs: this.#parts.kernel.nowMs, isAsynchronous: false };
		this.#evaluations.set(name, evaluation);
		const result = this.recording.observe(check, (end) => {
			const mistake = 'error' in end ? mistakeBehind(end.error) : mistakeIn(end.result, reads);
			this.#mistakes.set(
				name,
				mistake && { ...mistake, site: isText ? site : (mistake.site ?? site) },
			);
		});
		evaluation.isAsynchronous = result instanceof Promise;
		return result;
	}

	/** Takes the first failure. Returns one of the scenario instead, if the check itself has a mistake. */
	attribute(failure: Failure, frames?: string): Failure {
		if (frames) this.#thrown = { stack: frames };
		const { kind, name, atMs } = failure;
		if (kind === 'stuck') this.#explainLoop();
		const mistake = this.#mistakes.get(name);
		if (mistake === undefined || (kind !== 'always' && kind !== 'eventually'))
			return this.#withRemedy(this.#withPendingStart(failure));
		const { problem, remedy, site } = mistake;
		const text = `the check '${name}' ${COULD_NOT_RUN}`;
		this.#clues = { brokenCheck: { atMs, text, site } };
		return { kind: 'scenario', name: text, message: `${problem}\n${remedy}`, atMs };
	}

	/** Stopping a loop loses its stack and its async context. Unless a handler has only just begun, any in progress may have it. */
	#explainLoop(): void {
		const { eventMachine, nowMs } = this.#parts.kernel;
		const inProgress = this.recording.runs
			.filter(({ machine, end }) => machine === eventMachine && end === undefined)
			.reverse();
		const [newest] = inProgress;
		if (newest !== undefined)
			this.explain({ runs: newest.startMs === nowMs ? [newest] : inProgress });
	}

	#withPendingStart(failure: Failure): Failure {
		if (failure.kind !== 'no progress' || failure.name === 'the scenario') return failure;
		const { options, appUrlOf } = this.#parts;
		// A `start` that has only just begun is not what the run has been waiting for.
		const beforeMs = failure.atMs - (options.settleMs ?? defaults.settleMs) / 2;
		const run = this.recording.sideRuns.pending.find(
			({ name, service, startMs }) => name === startNameOf(service) && startMs <= beforeMs,
		);
		if (run === undefined) return failure;
		this.explain({ runs: [run] });
		const reason = `The \`start\` of ${run.service} has not returned, and its process takes no calls until then. Do not await work that never ends there.`;
		const named = { ...failure, message: `${failure.message}\n${reason}` };
		return this.#withSources((sources) => {
			const line = sources.findService(run.service, appUrlOf(run.machine));
			return line ? withLine(named, 'defined', sources.locationOf(line)) : named;
		});
	}

	/** Describes source lines during the run, with the real working directory. */
	#withSources<T>(read: (sources: Sources) => T): T {
		return runOutside(() => read(this.recording.sources));
	}

	#withRemedy(failure: Failure): Failure {
		const remedy = missingServicesRemedy(failure.message, this.#parts.app);
		if (remedy === undefined) return failure;
		return { ...failure, message: withRemedy(failure.message, remedy) };
	}

	/** Call it when the wall clocks skip ahead. */
	skipped(ms: number): void {
		this.coverage.readJournals();
		this.recording.skips.add({ atMs: this.#parts.kernel.nowMs, ms });
	}

	/** Takes what is known about a failure at its moment. Only the first one counts. */
	explain(clues: Omit<Clues, 'message'>): void {
		this.#clues ??= clues;
	}

	/** Describes a suspicion that has come up during the run; `undefined` if a comment dismisses it. */
	failureOf(suspicion: Suspicion): Failure | undefined {
		return this.#withSources((sources) =>
			isDismissed(suspicion, sources) ? undefined : failureOf(suspicion, sources),
		);
	}

	/** Only the first warning of each name counts. */
	warn(name: string, message: string, run?: HandlerRun): void {
		const failure: Failure = { kind: 'warning', name, message, atMs: this.#parts.kernel.nowMs };
		if (!this.#warnings.has(name)) this.#warnings.set(name, { failure, run });
	}

	/** The transactions of the commit that the database of a service is making now. */
	committing(service: string): readonly RecordedTransaction[] {
		const database = this.recording.databaseOf(service);
		const own = this.recording.transactions.filter(
			(one) => one.database === database && !one.isSnapshot,
		);
		const known = own.filter(({ committedMs }) => committedMs === this.#parts.kernel.nowMs);
		if (known.length > 0) return known;
		// The client of an embedded database has yet to learn of it.
		const last = own.filter(({ committedMs }) => committedMs === undefined).slice(-1);
		this.recording.committed(last);
		return last;
	}

	/** The run that has just thrown an error, or else the one of that handler that has just returned, or else its last one. */
	thrower(machine: string, handler: string, error: unknown): HandlerRun | undefined {
		const own = this.recording.runs.filter((run) => run.machine === machine);
		const named = own.filter(({ name }) => handler.endsWith(name));
		return (
			own.findLast(({ end }) => errorOf(end) === error) ??
			named.findLast(({ end }) => end?.atMs === this.#parts.kernel.nowMs) ??
			named.at(-1)
		);
	}

	/** Explains a crash by its run, also if that is of a projection, or if the platform has raised the error. */
	crashed(machine: string, handler: string, error: unknown): void {
		const { projections, sideRuns, scope } = this.recording;
		this.coverage.crashed(handler);
		const run =
			sideRuns.crashed(machine, handler, { error, atMs: this.#parts.kernel.nowMs }) ??
			projections.runs.findLast((one) => one.machine === machine && one.name === handler) ??
			this.thrower(machine, handler, error) ??
			// A step that the platform adds to a saga has no run.
			(scope.run?.isSaga && handler.startsWith(`${scope.run.name} `) ? scope.run : undefined);
		this.explain(run ? { runs: [run], blamed: invalidRowOf(run, error) } : { runs: [] });
	}

	/** Call it after the run, while its databases are still open. */
	conclude(
		given: readonly Failure[],
		states: Report['states'],
	): Pick<Report, 'failures' | 'warnings' | 'stories' | 'script' | 'coverage'> {
		const { recording } = this;
		const { options, appUrlOf } = this.#parts;
		const { sources } = recording;
		const isComplete = given.every(({ kind }) => kind === 'eventually');
		const suspicions = suspicionsOf(recording, isComplete);
		const reported = firstOfEach(this.#reported(suspicions));
		const found = reported.map((suspicion) => failureOf(suspicion, sources));
		const warned = [...this.#warnings.values()];
		const explained = (): readonly Explained[] => [
			...given.map((failure) => ({
				failure,
				causes: causesOf(this.#cluesOf(failure), recording, suspicions),
			})),
			...warned.map(({ failure, run }) => ({
				failure,
				causes: causesOfSuspicion({ runs: run ? [run] : [], atMs: failure.atMs }, recording),
			})),
			...reported.map((suspicion, index) => ({
				failure: found[index] as Failure,
				causes: causesOfSuspicion(suspicion, recording),
			})),
		];
		return {
			failures: [
				...given
					.map((one) => withTenantRemedy(one, recording))
					.map((one) =>
						withSourceLine(one, { ...this.#clues, thrown: this.#thrown, appUrlOf }, sources),
					)
					.map((one) => withIdempotentOption(one, this.#clues?.runs?.[0], { recording, sources })),
				...found.filter(({ kind }) => kind !== 'warning'),
			],
			warnings: firstOfEach([
				...warned.map(({ failure }) => failure),
				...found.filter(({ kind }) => kind === 'warning'),
			]),
			...(options.entries ? this.#describe(explained(), sources) : { stories: {} }),
			coverage: this.coverage.items(states),
		};
	}

	/** A scenario of the user may cause on purpose what would be a failure of a generated workload. */
	#reported(suspicions: readonly Suspicion[]): readonly Suspicion[] {
		// Only the first of each name is reported, so a warning must not stand before a failure.
		if (this.#logs.length > 0)
			return suspicions.toSorted(
				(left, right) => Number(right.isCertain ?? false) - Number(left.isCertain ?? false),
			);
		if (!this.#parts.options.warnings) return [];
		return suspicions.map((suspicion) => ({ ...suspicion, isCertain: false }));
	}

	#describe(all: readonly Explained[], sources: Sources): Pick<Report, 'stories' | 'script'> {
		const stories = Object.fromEntries(
			all.map(({ failure, causes }) => [
				keyOfFailure(failure),
				storyOf(causes, this.recording, sources),
			]),
		);
		const [log, other] = this.#logs;
		const script = log && !other && this.#scriptOf(log, all);
		return script && isJson(script.calls) ? { stories, script } : { stories };
	}

	#scriptOf(log: CallLog, all: readonly Explained[]): Script {
		const calls = log.scripted();
		const slices = new Slices(calls, log, this.recording);
		const ofEach = all.map(({ failure, causes }) => [
			keyOfFailure(failure),
			slices.of(causes.parts.filter(isRun), failure.atMs),
		]);
		return { calls, slices: Object.fromEntries(ofEach) };
	}

	#cluesOf({ kind, name, message }: Failure): Clues {
		const isLate = kind === 'eventually' || kind === 'no progress';
		const evaluation = this.#evaluations.get(name);
		if (evaluation === undefined) {
			const recent = { reads: this.evidence.reads, runs: isLate ? [] : this.#lastResponses(0) };
			return { message, isLate, ...(this.#clues ?? recent) };
		}
		const { check, reads, startMs, isAsynchronous } = evaluation;
		const holds = () => violationOf(check) === undefined;
		return {
			message,
			isLate,
			reads,
			...(isAsynchronous
				? { runs: this.#lastResponses(startMs) }
				: { blamed: this.evidence.blame(reads, holds) }),
			...this.#clues,
		};
	}

	/** The call of a client that has ended last. */
	#lastResponses(sinceMs: number): readonly HandlerRun[] {
		return this.recording.runs
			.filter(
				({ cause, end, startMs }) => cause === undefined && end !== undefined && startMs >= sinceMs,
			)
			.sort((left, right) => (left.end?.atMs as number) - (right.end?.atMs as number))
			.slice(-1)
			.map((run) => run.stream ?? run);
	}
}

function firstOfEach<T extends { readonly name: string }>(items: readonly T[]): T[] {
	return [...Map.groupBy(items, ({ name }) => name).values()].map(([first]) => first as T);
}
