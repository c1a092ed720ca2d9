// The life of a job. Its row stores the state under the same name, and the store makes its statements from this table.
//
//   delayed ──┐            claim            await              check
//             ├─ fallDue ─> due ───> running ────> awaiting <─────────> checking
//   retrying ─┘            │ ^ <─────   │                  await, release   │
//      │ ^          holdUp │ │ release  └───────────────┬───────────────────┘
//      │ │                 v │ admit                    ├─ complete ───> ended
//      │ └──── admit ──── behind                        ├─ backOff ────> retrying
//      └────── holdUp ─────^                            ├─ reschedule ─> delayed
//                                                       ├─ fail ───────> failed ───┬─ retry ─> retrying
//                                                       └─ reject ─────> rejected ─┘
//
// A job that has not started can also be cancelled, or get another run if it is a schedule.

/** The state of a job that has a row. */
export type JobState =
	| 'delayed'
	| 'retrying'
	| 'due'
	| 'behind'
	| 'running'
	| 'awaiting'
	| 'checking'
	| 'failed'
	| 'rejected';

/** An event with which an attempt ends. */
export type AttemptEvent = keyof typeof afterAttempt;

/** An event in the life of a job. */
export type JobEvent =
	| AttemptEvent
	| keyof typeof whileUnstarted
	| 'fallDue'
	| 'holdUp'
	| 'admit'
	| 'claim'
	| 'check'
	| 'release'
	| 'expire';

/** A job that holds its `key` keeps the later jobs of that ordering key waiting. A `slot` counts against the concurrency of its lane. */
type Resource = 'key' | 'slot' | 'worker';

interface StateEntry {
	readonly holds: readonly Resource[];
	/** `ready` stands for `due` if the job has a place in line, and otherwise for `retrying`. */
	readonly on: Partial<Record<JobEvent, JobState | 'ready' | 'ended'>>;
}

const whileUnstarted = {
	/** An operator asks for an attempt now. */
	retry: 'ready',
	/** A schedule gets another time. */
	replan: 'delayed',
	/** A schedule takes over a run of the one that it has replaced. */
	inherit: 'ready',
	/** A job that has started is only marked, and is cancelled after its attempt. */
	cancel: 'ended',
} as const;

const afterAttempt = {
	complete: 'ended',
	backOff: 'retrying',
	reschedule: 'delayed',
	fail: 'failed',
	reject: 'rejected',
	await: 'awaiting',
} as const;

/** For each state, what a job holds in it, and the events that leave it. */
const states: Readonly<Record<JobState, StateEntry>> = {
	/** The time of its first attempt, or of the next run of a schedule, is yet to come. */
	delayed: { holds: [], on: { ...whileUnstarted, fallDue: 'due' } },
	/** It waits for the time of another attempt. */
	retrying: { holds: ['key'], on: { ...whileUnstarted, fallDue: 'due', holdUp: 'behind' } },
	/** It has a place in the line of its lane. */
	due: { holds: ['key'], on: { ...whileUnstarted, claim: 'running', holdUp: 'behind' } },
	/** Another job holds its key. No claim reads it, so a long queue behind one job costs the others nothing. */
	behind: { holds: [], on: { ...whileUnstarted, admit: 'ready' } },
	/** A worker calls its command. */
	running: { holds: ['key', 'slot', 'worker'], on: { ...afterAttempt, release: 'due' } },
	/** Its command has begun a saga, which has not ended. */
	awaiting: { holds: ['key', 'slot'], on: { check: 'checking' } },
	/** A worker asks whether that saga has ended. */
	checking: { holds: ['key', 'slot', 'worker'], on: { ...afterAttempt, release: 'awaiting' } },
	/** It has no attempts left, and waits for an operator. */
	failed: { holds: ['key'], on: whileUnstarted },
	/** Its command has thrown a declared error. Operators see it as failed until it expires. */
	rejected: { holds: [], on: { ...whileUnstarted, expire: 'ended' } },
};

export const jobStates = Object.keys(states) as readonly JobState[];

export const jobEvents = [
	...new Set(Object.values(states).flatMap(({ on }) => Object.keys(on))),
] as readonly JobEvent[];

/** The state of a new job. @param isClaimed Whether the transaction that enqueues it claims it too. */
export function firstState(isDue: boolean, isClaimed: boolean): JobState {
	if (!isDue) return 'delayed';
	return isClaimed ? 'running' : 'due';
}

/**
 * Returns the state after an event; `undefined` if the event does not apply to this state. A job that has `ended` is deleted.
 *
 * @param hasPlace Whether the job has a place in line.
 */
export function nextState(
	state: JobState,
	event: JobEvent,
	hasPlace = false,
): JobState | 'ended' | undefined {
	const next = states[state].on[event];
	if (next !== 'ready') return next;
	return hasPlace ? 'due' : 'retrying';
}

/** Whether a job in a state holds its ordering key, a slot of its lane, or a worker. */
export function holds(state: JobState, what: Resource): boolean {
	return states[state].holds.includes(what);
}
