import type { RetryPolicy } from '../work/retry-policy.ts';

/** The times at which a command runs. */
export type Timing = Recurrence & {
	/** As for a job. The next run replaces a failed one, unless `missed` is `all`. */
	readonly retry?: RetryPolicy;
};

/** The times of a schedule, and its policy for those that it misses. */
export type Recurrence = Times & {
	/**
	 * The policy for runs whose times have passed during an outage. `one`, the default, runs the first of them. `all` runs
	 * each in order, up to the limit `missedRuns`. `skip` leaves out a run that is a minute late, or whose successor is due.
	 */
	readonly missed?: 'skip' | 'one' | 'all';
};

type Times =
	| {
			/**
			 * Minute, hour, day of the month, month and day of the week, with ranges, lists, steps and names:
			 * `0 3 * * *`, `*\/15 9-17 * * mon-fri`, `0 22-2 L * *`, `0 9 * * fri#2`; or a macro such as `@daily`. A time
			 * skipped by daylight saving runs at the next valid minute, and one that occurs twice runs once. An expression
			 * with all 24 hours runs in every hour that exists.
			 */
			readonly cron: string;
			/** `UTC`, or the IANA name of a place, such as `Europe/Berlin`. Abbreviations and offsets are rejected. */
			readonly timeZone: string;
	  }
	/** The interval in milliseconds, 1_000 or more. Runs are aligned to the Unix epoch. */
	| { readonly everyMs: number };
