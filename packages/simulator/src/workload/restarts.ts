import { AsyncLocalStorage } from 'node:async_hooks';
import {
	outermostOf,
	type RecordedStatement,
	type RecordedTransaction,
	tableOf,
	writesOf,
} from '../recording/records.ts';
import { changesState } from '../recording/statements/changes-state.ts';
import { concernSameRows, namesRows } from '../recording/statements/identifiers.ts';
import { delayedJobsOf } from '../recording/statements/moved-deadlines.ts';
import type { World } from '../scenario/scenario.ts';
import type { Plan, Planner } from './planner.ts';
import type { Traffic } from './traffic.ts';

interface RestartsParts {
	readonly world: World;
	readonly planner: Planner;
	readonly traffic: Traffic;
}

/** A call of a user that has given a row a state with a timer. */
interface Start {
	readonly plan: Plan;
	readonly write: RecordedStatement;
}

/** For each pair of commands. Most pairs have no way back, as `order` and `cancel`. */
const ATTEMPTS_MAX = 2;
/** Usually enough for the response to the call that has changed the state. */
const DELAY_MS = 100;

/**
 * Repeats a call that has started a timer once another call has changed its row's state, and then leaves the row to both
 * timers. By chance, users rarely pause, resume and pause again, and then do nothing.
 */
export class Restarts {
	readonly #parts: RestartsParts;
	readonly #inScenario = AsyncLocalStorage.snapshot();
	#starts: readonly Start[] = [];
	/** By the addresses of both commands. */
	readonly #attempts = new Map<string, number>();

	constructor(parts: RestartsParts) {
		this.#parts = parts;
	}

	committed(transaction: RecordedTransaction): void {
		const { run } = transaction;
		const plan = run && this.#parts.traffic.planOf(outermostOf(run).key);
		if (plan === undefined) return;
		for (const write of writesOf(transaction)) {
			if (delayedJobsOf(write).length > 0) this.#started({ plan, write });
			else if (changesState(write) && namesRows(write)) this.#left(write, plan);
		}
	}

	/** A call that takes no id creates another row each time. */
	#started(start: Start): void {
		const { plan, write } = start;
		const hasNewState = write.shape.verb === 'insert' || changesState(write);
		if (hasNewState && this.#parts.planner.takesId(plan)) this.#starts = [...this.#starts, start];
	}

	#left(write: RecordedStatement, { target }: Plan): void {
		const isOfRow = (one: Start): boolean =>
			tableOf(one.write) === tableOf(write) && concernSameRows(write, one.write);
		const start = this.#starts.findLast(isOfRow);
		if (start === undefined) return;
		this.#starts = this.#starts.filter((one) => !isOfRow(one));
		const pair = `${start.plan.target.operation.address} ${target.operation.address}`;
		const attempts = this.#attempts.get(pair) ?? 0;
		if (attempts >= ATTEMPTS_MAX) return;
		this.#attempts.set(pair, attempts + 1);
		this.#inScenario(() => this.#parts.traffic.addToRound(() => this.#restart(start.plan, write)));
	}

	async #restart(plan: Plan, left: RecordedStatement): Promise<void> {
		const { world, planner, traffic } = this.#parts;
		const release = planner.leftAlone.add(left);
		if (release === undefined) return;
		await world.sleep(DELAY_MS);
		const twin = planner.twinOf(plan);
		await traffic.sendAll([twin]);
		const isBack = (one: Start): boolean => one.plan === twin && concernSameRows(left, one.write);
		if (!this.#starts.some(isBack)) release();
	}
}
