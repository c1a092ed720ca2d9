import {
	callersOf,
	type HandlerRun,
	hasEffect,
	type RecordedTransaction,
	type TransactionKind,
} from '../../recording/records.ts';
import type { CallLog } from './call-log.ts';
import { isSameHandler, type PreemptionPoint, type ScriptedCall } from './script.ts';

/** The rival may itself wait for the paused handler, for example for its lock. */
const PAUSE_MAX_MS = 2_000;
/** Long enough for the events and jobs of the rival. */
const SETTLE_MS = 250;
/** The share of a handler's timeout that they may take. */
const SETTLE_SHARE = 0.25;
const POLL_EVERY_MS = 2;

export interface PreemptionParts {
	readonly rival: ScriptedCall;
	readonly point: PreemptionPoint;
	readonly log: CallLog;
	/** Sends the rival, and resolves at its response. */
	readonly send: () => Promise<void>;
}

/** Pauses a handler before one of its transactions, while a rival call runs. */
export class Preemption {
	readonly rival: ScriptedCall;
	readonly #parts: PreemptionParts;
	#traceId: string | undefined;
	#transactions = 0;
	#mayContinue = false;

	constructor(parts: PreemptionParts) {
		this.rival = parts.rival;
		this.#parts = parts;
	}

	/** Whether a call is the rival, or waits for the paused handler. */
	involves(id: number): boolean {
		const { call, handler } = this.#parts.point;
		return id === this.rival.id || (id === call && handler === undefined);
	}

	/** See `Recording.onBegin`. */
	beginning(run: HandlerRun, kind: TransactionKind): Promise<void> | undefined {
		const { call, handler, before, number } = this.#parts.point;
		if (kind !== before) return undefined;
		if (handler !== undefined && !descendsFrom(run, handler)) return undefined;
		if (call !== undefined && !this.#parts.log.callsBehind(run).includes(call)) return undefined;
		this.#traceId ??= run.traceId;
		// A schedule has no last run.
		if (call === undefined && run.traceId !== this.#traceId) return undefined;
		this.#transactions++;
		return this.#transactions === number ? this.#pause(run) : undefined;
	}

	committed(transaction: RecordedTransaction): void {
		const { point, log } = this.#parts;
		if (point.until !== 'commit' || transaction.run === undefined || !hasEffect(transaction))
			return;
		this.#mayContinue ||= log.callsBehind(transaction.run).includes(this.rival.id);
	}

	/** Waits only for timers of the handler's process, which stop when that is suspended or dies. */
	async #pause(run: HandlerRun): Promise<void> {
		const { point, send } = this.#parts;
		void send().then(() => {
			this.#mayContinue = true;
		});
		for (let ms = 0; !this.#mayContinue && ms < PAUSE_MAX_MS; ms += POLL_EVERY_MS)
			await sleep(POLL_EVERY_MS);
		if (point.until === 'commit') return;
		const timeoutsMs = callersOf(run).flatMap(({ operation }) => operation?.timeoutMs ?? []);
		await sleep(Math.min(SETTLE_MS, SETTLE_SHARE * Math.min(...timeoutsMs)));
	}
}

function descendsFrom({ name, cause }: HandlerRun, handler: string): boolean {
	return isSameHandler(handler, name) || (cause !== undefined && descendsFrom(cause.run, handler));
}

function sleep(ms: number): Promise<void> {
	return new Promise((resolve) => setTimeout(resolve, ms));
}
