import { AsyncLocalStorage } from 'node:async_hooks';
import {
	type HandlerRun,
	outermostOf,
	type RecordedTransaction,
	type TransactionKind,
	tablesIn,
} from '../../recording/records.ts';
import type { Outcome } from '../callers.ts';
import type { Target } from '../targets.ts';
import { READ_DELAY_MS, type Users, type UsersParts } from '../users.ts';
import type { RacedRead, Trigger } from './call-log.ts';
import { linked } from './links.ts';
import { checkedTargetOf } from './mismatch.ts';
import { Preemption } from './preemption.ts';
import { type CallLink, isSameHandler, type ScriptedCall } from './script.ts';

/** Long enough for the events and jobs of the call before. */
const GAP_MAX_MS = 250;
/** How long a rival waits for its handler, which may be that of a job that has just become due. */
const RIVAL_WAITS_MS = 6_000;
const POLL_EVERY_MS = 50;
/** The timers of other rows may come first. A fixed app may never run the awaited handler. */
const TIMER_SKIPS_MAX = 40;
const RIVAL_SKIPS_MAX = 4;
/** Longer delays would add up to the timeout of a call. */
const PLACE_MAX = 3;

interface Pace {
	/** A call that began this soon after the end of another does not wait for its response, which takes longer. */
	readonly overlapMs: number;
	/** Scales the distances of overlapping calls. Without their faults they are faster, and might no longer overlap. */
	readonly spread: number;
}

/** Each seed has one of them. */
const PACES: readonly Pace[] = [
	{ overlapMs: 0, spread: 1 },
	{ overlapMs: 0, spread: 0 },
	{ overlapMs: 40, spread: 0.5 },
];

/** Repeats the calls of an earlier run. Unlike generated calls, they stay the same when faults or the app change. */
export class ScriptedUsers implements Users {
	readonly #parts: UsersParts;
	readonly #calls: readonly ScriptedCall[];
	readonly #targets = new Map<CallLink['call'], Target>();
	readonly #sent = new Map<ScriptedCall, Promise<void>>();
	readonly #ended = new Set<ScriptedCall>();
	/** The first one of each idempotency key. */
	readonly #outcomes = new Map<string, Outcome>();
	readonly #inScenario = AsyncLocalStorage.snapshot();
	readonly #pace: Pace;
	/** Present if the calls are one interleaving of a race. */
	readonly #preemption: Preemption | undefined;
	#skippedMs = 0;
	#afterTimersMs = 0;

	/** @throws {TypeError} A call does not fit the app. */
	constructor(parts: UsersParts, calls: readonly ScriptedCall[]) {
		this.#parts = parts;
		this.#calls = calls;
		this.#pace = PACES[parts.host.world.seed % PACES.length] as Pace;
		for (const call of calls) this.#targets.set(call.id, this.#checkedTargetOf(call));
		const rival = calls.find(({ preempts }) => preempts);
		if (rival?.preempts === undefined) return;
		const { preempts } = rival;
		const send = () => this.#inScenario(() => this.#send(rival, { preempts }));
		this.#preemption = new Preemption({ rival, point: preempts, log: parts.log, send });
	}

	async run(): Promise<void> {
		for (const [index, call] of this.#calls.entries()) {
			if (!this.#sent.has(call)) await this.#untilTurnOf(call, this.#calls.slice(0, index));
			void this.#send(call);
		}
		await Promise.all(this.#sent.values());
	}

	async raceWith(): Promise<boolean> {
		return false;
	}

	read(run: HandlerRun, read: RecordedTransaction): number {
		const raced = { run, read };
		const rivals = this.#calls.filter((call) => this.#isRival(call, raced) && this.#mayRace(call));
		// Those of a later race wait for the next read.
		const raceMs = rivals[0]?.rivalOf?.atMs;
		for (const rival of rivals.filter(({ rivalOf }) => rivalOf?.atMs === raceMs))
			void this.#inScenario(() => this.#send(rival, { rivalOf: raced }));
		return READ_DELAY_MS * Math.max(rivals.length > 0 ? 2 : 0, this.#placeInRace(run));
	}

	beginning(run: HandlerRun, kind: TransactionKind): Promise<void> | undefined {
		const preemption = this.#preemption;
		return preemption && this.#mayRace(preemption.rival)
			? preemption.beginning(run, kind)
			: undefined;
	}

	committed(transaction: RecordedTransaction): void {
		this.#preemption?.committed(transaction);
	}

	/**
	 * The place in which a call ended among those that it overlapped, from 1; 0 if it was alone. With delays in that order, all
	 * of them read before any writes, so that a race does not depend on luck.
	 */
	#placeInRace(run: HandlerRun): number {
		const [id] = outermostOf(run).cause ? [] : this.#parts.log.callsBehind(run);
		const own = this.#calls.find((call) => call.id === id);
		if (own === undefined || this.#preemption?.involves(own.id)) return 0;
		const endOf = ({ endMs = Infinity }: ScriptedCall): number => endMs;
		const others = this.#calls.filter(
			(other) => other !== own && other.startMs < endOf(own) && own.startMs < endOf(other),
		);
		const ahead = others.filter((other) => endOf(other) < endOf(own));
		return others.length === 0 ? 0 : Math.min(PLACE_MAX, 1 + ahead.length);
	}

	/** Whether a call may be sent before its turn. A schedule also runs long before the data of its race exists. */
	#mayRace(rival: ScriptedCall): boolean {
		const { startMs, skippedMs = 0, links = [], preempts, rivalOf } = rival;
		if (this.#sent.has(rival) || skippedMs > this.#skippedMs) return false;
		const hasNoCause = (preempts ?? rivalOf)?.call === undefined;
		const isNeeded = ({ id, endMs = Infinity }: ScriptedCall): boolean =>
			links.some(({ call }) => call === id) || (hasNoCause && endMs < (rivalOf?.atMs ?? startMs));
		return this.#calls.every((call) => !isNeeded(call) || this.#ended.has(call));
	}

	#isRival({ rivalOf }: ScriptedCall, { run, read }: RacedRead): boolean {
		if (!rivalOf || !isSameHandler(rivalOf.handler, run.name)) return false;
		const { tables = [] } = rivalOf;
		if (tables.length > 0 && !tablesIn(read).some((table) => tables.includes(table))) return false;
		return rivalOf.call === undefined || this.#parts.log.callsBehind(run).includes(rivalOf.call);
	}

	async #untilTurnOf(call: ScriptedCall, earlier: readonly ScriptedCall[]): Promise<void> {
		const { world } = this.#parts.host;
		const { startMs, rivalOf, preempts, links = [] } = call;
		const { overlapMs, spread } = this.#pace;
		const isApartFrom = (other: number) =>
			[call.id, other].some((id) => this.#preemption?.involves(id));
		const ended = earlier.filter(
			({ id, endMs = Infinity }) =>
				isApartFrom(id) || endMs + overlapMs <= startMs || links.some((link) => link.call === id),
		);
		await Promise.all(ended.map((one) => this.#sent.get(one)));
		// A call that overlaps another must not fall behind it.
		if (ended.length === earlier.length) {
			await this.#runTimersBefore(call);
			await this.#runHandlersBefore(call);
		}
		await this.#skipTimeFor(call);
		const { handler, call: cause } = preempts ?? rivalOf ?? {};
		if (handler !== undefined && earlier.some(({ id }) => id === (cause ?? id))) {
			await this.#untilRaced(call);
			for (let skips = 0; skips < RIVAL_SKIPS_MAX && !this.#sent.has(call); skips++) {
				if (!(await this.#skipToTimerOf(handler, cause))) return;
				await this.#untilRaced(call);
			}
			return;
		}
		const last = earlier.at(-1);
		if (last === undefined) return;
		const lastMs = Math.max(last.startMs, ...ended.map(({ endMs = 0 }) => endMs));
		const gapMs = isApartFrom(last.id)
			? GAP_MAX_MS
			: Math.max(0, Math.min(startMs - lastMs, GAP_MAX_MS));
		await world.sleep(ended.includes(last) ? gapMs : gapMs * spread);
	}

	async #untilRaced(rival: ScriptedCall): Promise<void> {
		const { world } = this.#parts.host;
		const untilMs = world.nowMs() + RIVAL_WAITS_MS;
		while (!this.#sent.has(rival) && world.nowMs() < untilMs) await world.sleep(POLL_EVERY_MS);
	}

	/**
	 * The app may have a longer delay by now, and a slower setup may miss the run of a schedule.
	 *
	 * @param cause The call behind the handler. A schedule has none.
	 * @returns Whether the handler has a timer.
	 */
	async #skipToTimerOf(handler: string, cause: number | undefined): Promise<boolean> {
		const { timers, schedules } = await this.#parts.drain();
		const timer = [...timers, ...(cause === undefined ? schedules : [])].find(({ command }) =>
			isSameHandler(handler.split(' ', 1)[0] as string, command),
		);
		if (timer !== undefined)
			this.#parts.host.world.skipTime(Math.max(0, Math.ceil(timer.atMs - Date.now())));
		return timer !== undefined;
	}

	/** Otherwise the call would race with those timers, also with the ones of earlier skips whose calls were removed. */
	async #runTimersBefore({ afterTimersMs = 0 }: ScriptedCall): Promise<void> {
		if (afterTimersMs <= this.#afterTimersMs) return;
		this.#afterTimersMs = afterTimersMs;
		await this.#skipTo(afterTimersMs);
		await this.#parts.drain();
	}

	async #runHandlersBefore({ afterHandlers = [] }: ScriptedCall): Promise<void> {
		const { host, log, drain } = this.#parts;
		for (const { handler, call } of afterHandlers) {
			const isDone = (run: HandlerRun) =>
				isSameHandler(handler, run.name) && log.callsBehind(run).includes(call);
			if (!this.#calls.some(({ id }) => id === call)) continue;
			for (let skips = 0; skips < TIMER_SKIPS_MAX && !host.recording.runs.some(isDone); skips++) {
				if (!(await this.#skipToTimerOf(handler, call))) break;
				await drain();
			}
		}
	}

	async #skipTimeFor({ startMs, skippedMs = 0 }: ScriptedCall): Promise<void> {
		if (skippedMs <= this.#skippedMs) return;
		await this.#skipTo(startMs + skippedMs);
		this.#skippedMs = skippedMs;
	}

	/** Also makes up for the shortened gaps, so that the same timers are due. */
	async #skipTo(timeMs: number): Promise<void> {
		const { host, drain } = this.#parts;
		if (this.#sent.size > 0) await drain();
		const behindMs = timeMs - host.world.nowMs() - host.skippedMs();
		host.world.skipTime(Math.max(0, Math.round(behindMs)));
	}

	#send(call: ScriptedCall, trigger: Trigger = {}): Promise<void> {
		return this.#sent.getOrInsertComputed(call, async () => {
			const { log, callers } = this.#parts;
			const { id, idempotencyKey, mayGiveUp = false } = call;
			const { outputs } = log;
			// In another interleaving, the call that returns its id may have lost a race.
			if (this.#preemption && call.links?.some((link) => outputs.get(link.call) === undefined))
				return;
			const { input, principal } = linked(call, outputs);
			const planned = { target: this.#targets.get(id) as Target, input, principal, idempotencyKey };
			const outcome = await log.send(planned, { id, mayGiveUp, ...trigger });
			this.#ended.add(call);
			const first = this.#outcomes.getOrInsertComputed(idempotencyKey, () => outcome);
			callers.compare(planned, first, outcome);
		});
	}

	/** Call it in the order of the calls. */
	#checkedTargetOf(call: ScriptedCall): Target {
		const { targets, log } = this.#parts;
		const sourceOf = (link: CallLink) =>
			(log.setup.get(link.call) ?? this.#targets.get(link.call))?.operation;
		return checkedTargetOf(call, targets, sourceOf);
	}
}
