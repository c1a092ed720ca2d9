import { hashOf } from '../kernel/chance.ts';
import type { FaultDecisions, FaultScope } from '../kernel/fault-decisions.ts';
import { faultScope } from '../kernel/fault-decisions.ts';
import type { Kernel } from '../kernel/kernel.ts';

/** The probability of each fault at full weight, for one segment. */
const tailShare = 0.02;
const lossShare = 0.02;
const slowShare = 0.2;

/** The delay of the first retransmission. It doubles each time. */
export const retransmissionMs = 200;
const retransmissionsMax = 6;

const tailMsMax = 5_000;
/** The bandwidth of a slow link: 20 to 200 kB/s. */
const slowBytesPerMsMin = 20;
const slowBytesPerMsMax = 200;

const jitterSalt = hashOf('jitter');
const tailSalt = hashOf('tail');

/** The connection from one machine to another in one direction: its delays and faults. */
export class Link {
	readonly from: string;
	readonly to: string;
	readonly scope: FaultScope;
	/** The delay without jitter and faults. */
	baseDelayMs: number;
	readonly #kernel: Kernel;
	readonly #faults: FaultDecisions;
	readonly #bytesPerMs: number | undefined;
	#sent = 0;
	#blocks = 0;
	#blockedSinceMs: number | undefined;
	#busyUntilMs = 0;
	readonly #describeLoss = (): string => `${this.#name} loses`;
	readonly #describeDelay = (): string => `${this.#name} is late`;

	constructor(
		kernel: Kernel,
		options: { readonly from: string; readonly to: string; readonly baseDelayMs: number },
	) {
		this.from = options.from;
		this.to = options.to;
		this.baseDelayMs = options.baseDelayMs;
		this.scope = faultScope(`${options.from}>${options.to}`);
		this.#kernel = kernel;
		this.#faults = kernel.faults;
		this.#bytesPerMs = this.#drawBandwidth();
	}

	get blocked(): boolean {
		return this.#blockedSinceMs !== undefined;
	}

	/** Returns the number of the next segment, on which its random decisions depend. */
	next(): number {
		return this.#sent++;
	}

	/** Draws a number for a decision about a segment, 0 inclusive to 1 exclusive. */
	draw(salt: number, number: number): number {
		return this.#kernel.chance.draw(this.scope.hash ^ salt, number);
	}

	strikes(
		fault: Parameters<FaultDecisions['strikes']>[0],
		number: number,
		share: number,
		describe: () => string,
	): boolean {
		return this.#faults.strikes(fault, this.scope, number, share, describe);
	}

	/** Returns the arrival time of data that is sent now, unless it is lost. */
	arrivalMs(number: number, sizeBytes: number): number {
		let leavesAtMs = this.#kernel.nowMs;
		if (this.#slow) {
			leavesAtMs = Math.max(leavesAtMs, this.#busyUntilMs) + this.#transmissionMs(sizeBytes);
			this.#busyUntilMs = leavesAtMs;
		}
		return leavesAtMs + this.delayMs(number);
	}

	/** Returns the additional delay of a segment that grew before it was sent. */
	growthMs(sizeBytes: number): number {
		if (!this.#slow) return 0;
		const transmissionMs = this.#transmissionMs(sizeBytes);
		this.#busyUntilMs += transmissionMs;
		return transmissionMs;
	}

	/** Returns the delay of a small message. */
	delayMs(number: number): number {
		const jitterMs = (this.baseDelayMs / 2) * this.draw(jitterSalt, number);
		return this.baseDelayMs + jitterMs + this.#tailMs(number);
	}

	/** Returns the additional delay of a segment that was lost, once or repeatedly. */
	lossMs(number: number): number {
		let totalMs = 0;
		for (let attempt = 0; attempt < retransmissionsMax; attempt++) {
			if (!this.loses(number, attempt)) break;
			totalMs += retransmissionMs * 2 ** attempt;
		}
		return totalMs;
	}

	/** Whether a segment is lost at this attempt to send it. */
	loses(number: number, attempt = 0): boolean {
		const occasion = number * retransmissionsMax + attempt;
		return this.strikes('network.loss', occasion, lossShare, this.#describeLoss);
	}

	/** Whether the current block had already begun at that time. */
	blockedAt(timeMs: number): boolean {
		return this.#blockedSinceMs !== undefined && this.#blockedSinceMs <= timeMs;
	}

	block(): void {
		this.#blocks += 1;
		this.#blockedSinceMs ??= this.#kernel.nowMs;
	}

	unblock(): void {
		this.#blocks = Math.max(0, this.#blocks - 1);
		if (this.#blocks === 0) this.#blockedSinceMs = undefined;
	}

	heal(): void {
		this.#blocks = 0;
		this.#blockedSinceMs = undefined;
		this.#busyUntilMs = 0;
	}

	get #name(): string {
		return `${this.from} → ${this.to}`;
	}

	get #slow(): boolean {
		return this.#bytesPerMs !== undefined && this.#faults.weight('network.slow') > 0;
	}

	#transmissionMs(sizeBytes: number): number {
		return sizeBytes / (this.#bytesPerMs ?? Number.POSITIVE_INFINITY);
	}

	#drawBandwidth(): number | undefined {
		if (this.from === this.to) return undefined;
		const slow = this.strikes('network.slow', 0, slowShare, () => `${this.#name} is slow`);
		if (!slow) return undefined;
		const span = slowBytesPerMsMax - slowBytesPerMsMin;
		return slowBytesPerMsMin + span * this.#kernel.chance.draw(this.scope.hash, 0);
	}

	/**
	 * Draws a delay from a heavy-tailed distribution: most delays are short, some take seconds. The
	 * probability falls with 1/t.
	 */
	#tailMs(number: number): number {
		const isLate = this.strikes('network.delay', number, tailShare, this.#describeDelay);
		return isLate ? 10 / (this.draw(tailSalt, number) + 10 / tailMsMax) : 0;
	}
}
