import { callersOf, hasSucceeded, outermostOf } from '../recording/records.ts';
import type { WorkloadOptions } from '../scenario/workload-options.ts';
import { Choices } from '../workload/choices.ts';
import { checkedTargetOf } from '../workload/script/mismatch.ts';
import type { CallLink } from '../workload/script/script.ts';
import { type Target, targetsOf } from '../workload/targets.ts';
import type { WorkloadWorld } from '../workload/workload-world.ts';
import { isDismissedAnomaly, messageOfAnomaly, nameOfDifference } from './anomaly.ts';
import { Calls } from './calls.ts';
import type { Oracles } from './comparison.ts';
import { type Counterexample, isCall, type OracleReport } from './counterexample.ts';
import type { Entry } from './entry.ts';
import { VolatileFields } from './facts.ts';
import { History } from './history.ts';
import type { ReferenceMachine } from './reference-machine.ts';
import { ReferenceRun, type State } from './reference-run.ts';
import { Replay } from './replay.ts';
import { Search } from './search.ts';

/** Takes the place of a generated workload: searches for a counterexample, or replays one. */
export class OracleRun {
	readonly reference: ReferenceRun;

	readonly #host: WorkloadWorld;
	readonly #options: WorkloadOptions;
	readonly #targets: readonly Target[];
	readonly #oracles: Oracles;
	readonly #hints = new Set<string>();
	#counterexample: Counterexample | undefined;

	/** @throws {TypeError} An option is invalid. */
	constructor(
		host: WorkloadWorld,
		machine: ReferenceMachine,
		{
			options,
			hasInstances,
		}: { readonly options: WorkloadOptions } & Pick<Oracles, 'hasInstances'>,
	) {
		this.#host = host;
		this.#options = options;
		this.#targets = targetsOf(host.app, options);
		this.reference = new ReferenceRun(host, machine, this.#targets);
		this.#oracles = {
			reference: this.reference,
			volatile: new VolatileFields(),
			checked: new Set(),
			hasInstances,
			isOnSuccessPath: () => true,
		};
	}

	/** It is up to date at any time, because an error of the app may end the run. */
	get report(): OracleReport {
		const { app, recording } = this.#host;
		const { checked } = this.#oracles;
		const commands = app.services
			.flatMap(({ contract }) => [...contract.operations.values()])
			.flatMap(({ kind, address }) => (kind === 'command' ? address : []));
		const subscribers = [...recording.subscribers].flatMap(([event, services]) =>
			[...services].map((service) => `${service} on ${event}`),
		);
		return {
			schedules: this.reference.restores,
			counterexample: this.#counterexample,
			hints: [...this.#hints].sort(),
			unchecked: [...commands, ...subscribers].filter((name) => !checked.has(name)),
		};
	}

	async search(): Promise<void> {
		const host = this.#host;
		const first = await this.#start();
		const choices = new Choices(host.world.random);
		const parts = {
			host,
			choices,
			targets: this.#targets,
			reference: this.reference,
			calls: new Calls(),
		};
		const history = new History(parts, first, this.#options);
		await history.run();
		const { entries, rivalsAtLimit } = history;
		const successful = successPathOf(entries);
		const oracles: Oracles = {
			...this.#oracles,
			isOnSuccessPath: (run) => callersOf(run).every(({ name }) => successful.has(name)),
		};
		const replay = new Replay(host, oracles, first);
		await new Search({
			...parts,
			oracles,
			entries,
			rivalsAtLimit,
			hint: (text) => this.#hints.add(text),
			found: async (anomaly, earlier) => {
				if (isDismissedAnomaly(anomaly.difference, host.recording.sources)) return false;
				this.#counterexample = await replay.shrunk(anomaly, earlier);
				return this.#counterexample !== undefined;
			},
		}).run();
	}

	/** Fails the run if a schedule of the counterexample still differs. @throws {TypeError} A call does not fit the app. */
	async replay(counterexample: Counterexample): Promise<void> {
		const { setup, requests, probes } = counterexample;
		const host = this.#host;
		const targets = new Map<CallLink['call'], Target>();
		for (const call of [...setup, ...requests, ...probes].filter(isCall))
			targets.set(
				call.id,
				checkedTargetOf(call, this.#targets, (link) => targets.get(link.call)?.operation),
			);
		const anomaly = await new Replay(host, this.#oracles, await this.#start()).anomalyOf(
			counterexample,
		);
		if (anomaly === undefined) return;
		const { difference } = anomaly;
		host.fail('anomaly', nameOfDifference(difference), {
			message: messageOfAnomaly(
				anomaly,
				{ setup, outputs: this.reference.outputs },
				host.recording.sources,
			),
			runs: [difference.run, ...difference.execution.steps.map(({ run }) => run)],
		});
	}

	async #start(): Promise<State> {
		const first = await this.reference.start();
		if (first !== undefined) return first;
		throw new TypeError('The work that was due before the workload has not ended.');
	}
}

/** The names of the handlers that have run for a command that has succeeded. */
function successPathOf(entries: readonly Entry[]): ReadonlySet<string> {
	const runs = entries.flatMap(({ execution }) => execution.runs);
	const keys = new Set(runs.filter(hasSucceeded).map(({ key }) => key));
	return new Set(runs.filter((run) => keys.has(outermostOf(run).key)).map(({ name }) => name));
}
