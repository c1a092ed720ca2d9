import type { CallStats } from '../queries.ts';

/** Each bucket ends 4.4 % after the one before. The first ends at a microsecond. */
const bucketsPerDoubling = 16;
const endMsOf = (bucket: number): number => 2 ** (bucket / bucketsPerDoubling) / 1_000;

/** A tally in the database. `buckets` is JSON: a bucket, its count, the next bucket, and so on. */
export interface StoredTally {
	readonly count: number;
	readonly failed: number;
	readonly sum: number;
	readonly buckets: string;
}

/** Counts calls and their durations. Unlike percentiles, tallies can be added. */
export class Tally {
	count = 0;
	failed = 0;
	sum = 0;
	readonly #buckets = new Map<number, number>();

	record(durationMs: number, hasFailed: boolean): void {
		this.count++;
		this.sum += durationMs;
		if (hasFailed) this.failed++;
		this.#count(Math.ceil(Math.log2(Math.max(1, durationMs * 1_000)) * bucketsPerDoubling), 1);
	}

	add({ count, failed, sum, buckets }: StoredTally): this {
		this.count += count;
		this.failed += failed;
		this.sum += sum;
		return this.addBuckets(buckets);
	}

	addBuckets(buckets: string): this {
		const numbers: number[] = JSON.parse(buckets);
		for (let at = 0; at < numbers.length; at += 2)
			this.#count(numbers[at] as number, numbers[at + 1] as number);
		return this;
	}

	get buckets(): string {
		const numbers: number[] = [];
		this.#buckets.forEach((count, bucket) => void numbers.push(bucket, count));
		return JSON.stringify(numbers);
	}

	/** Gives the durations so far half of their weight in percentiles. */
	fade(): void {
		this.count /= 2;
		for (const [bucket, count] of this.#buckets) this.#buckets.set(bucket, count / 2);
	}

	/** @param share 0 to 1. */
	percentileMs(share: number): number {
		let rank = this.count * share;
		for (const bucket of new Int32Array([...this.#buckets.keys()]).sort()) {
			const count = this.#buckets.get(bucket) as number;
			if (rank <= count) return endMsOf(bucket - 1 + rank / count);
			rank -= count;
		}
		return 0;
	}

	stats(overMs: number): CallStats {
		return {
			calls: this.count,
			failed: this.failed,
			perSecond: perSecond(this.count, overMs),
			meanMs: this.sum / (this.count || 1),
			p50Ms: this.percentileMs(0.5),
			p95Ms: this.percentileMs(0.95),
			p99Ms: this.percentileMs(0.99),
		};
	}

	#count(bucket: number, count: number): void {
		this.#buckets.set(bucket, (this.#buckets.get(bucket) ?? 0) + count);
	}
}

/** A rate over at least a second. */
export function perSecond(count: number, overMs: number): number {
	return count / Math.max(1, overMs / 1_000);
}

/** Tallies by key. */
export class Tallies<Key> {
	readonly all = new Map<Key, Tally>();

	of(key: Key): Tally {
		if (!this.all.has(key)) this.all.set(key, new Tally());
		return this.all.get(key) as Tally;
	}
}
