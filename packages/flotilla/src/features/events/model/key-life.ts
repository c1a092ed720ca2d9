// The life of one ordering key for one subscriber.
//
//                arrived
//        ┌─────────────────────▶ delivering ──────────────┐
//        │                           │                    │ threw too often, or delivered
//        │     delivered the last    │                    │ while more wait in the log
//      idle ◀────────────────────────┘                    ▼
//        ▲                                         ┌─ parked ─────┐
//        │                              due        │  backlogged  │
//        └───────────── catchingUp ◀───────────────│  retrying    │
//          read nothing      │                     │  failed      │
//                            └────────────────────▶└──────────────┘
//                                      threw
//
// Three more transitions are statements on the rows of parked keys, because any instance may make them. An operator's retry
// makes a `failed` key `retrying`. An operator's discard makes either of them `backlogged`. A new subscription makes an
// `idle` key `backlogged` if the cursor has passed events that it wants. So does a long backlog of its tenant: see `TenantBacklogs`.

import { eventLimits } from '../limits.ts';

/** The state of a key whose events wait in the database. The cursor passes them, so the key delays no other. */
export type ParkedState =
	/** Nothing has failed: its events did not fit into memory, or were missed. It is due at once. */
	| 'backlogged'
	/** Its first event has failed, and is due again after a delay. */
	| 'retrying'
	/** Its first event has used up its attempts, and waits for an operator. */
	| 'failed';

export type KeyState =
	/** No event waits. The key is neither in memory nor in the database. */
	| 'idle'
	/** Its events are in memory, and the cursor waits for them. The first few failures are retried from here. */
	| 'delivering'
	| ParkedState
	/** Its events are read from the log and delivered, a batch at a time. It keeps its row, so that no later event overtakes them. */
	| 'catchingUp';

export interface Key {
	readonly state: KeyState;
	/** The number of consecutive failures of its first event. An outage is not counted. */
	readonly attempts: number;
	/** Whether its first event was delivered without success, also during an outage. */
	readonly isRetry: boolean;
}

export type KeyEvent =
	/** The log has an event for it. */
	| { readonly type: 'arrived' }
	/** Its first event has taken effect. `rest` says where its next one is known to be. */
	| { readonly type: 'delivered'; readonly rest: 'inMemory' | 'inLog' | 'none' }
	/** The subscriber or its database is unavailable, which says nothing about the event. */
	| { readonly type: 'unavailable' }
	/** The subscriber has rejected its first event. `delayMs` comes from the retry policy; `undefined` if that gives up. */
	| { readonly type: 'threw'; readonly error: string; readonly delayMs: number | undefined }
	/** The time in its row has come. */
	| { readonly type: 'due' }
	/** The log was searched for its next events, up to the cursor. */
	| { readonly type: 'read'; readonly hasFound: boolean };

/** Writes the row of a key, and drops its events from memory. */
export interface Parking {
	readonly action: 'park';
	/** The time until it is due; `undefined` if it waits for an operator. */
	readonly delayMs: number | undefined;
	readonly error: string;
	/** Whether operators hear of it. They hear once that an event is being retried, and once that it has failed. */
	readonly isReported: boolean;
}

/** The work with which the runner completes a transition. */
export type KeyAction =
	/** Delivers the first event. */
	| { readonly action: 'deliver' }
	/** Delivers it again after a delay. */
	| { readonly action: 'retry'; readonly delayMs: number }
	/** Delivers it again together with all others that have met the outage. */
	| { readonly action: 'awaitRecovery' }
	/** Reads its next events from the log. */
	| { readonly action: 'read' }
	| Parking
	/** Deletes its row. */
	| { readonly action: 'release' }
	/** Drops it from memory. It has no row. */
	| { readonly action: 'forget' };

/** A key after a transition, and the work that is due for it. */
export type KeyStep = Key & KeyAction;

export const idleKey: Key = { state: 'idle', attempts: 0, isRetry: false };

/** @throws {TypeError} The event cannot happen in this state. */
export function next(key: Key, event: KeyEvent): KeyStep {
	const step = transition(key, event);
	if (step !== undefined) return step;
	throw new TypeError(`The event '${event.type}' cannot happen to a key that is ${key.state}.`);
}

function transition(key: Key, event: KeyEvent): KeyStep | undefined {
	switch (key.state) {
		case 'idle':
			return event.type === 'arrived' ? withoutFailure('delivering', 'deliver') : undefined;
		case 'delivering':
			return whileDelivering(key, event);
		case 'backlogged':
		case 'retrying':
			return event.type === 'due' ? moved(key, 'catchingUp', 'read') : undefined;
		case 'failed':
			return undefined;
		case 'catchingUp':
			return whileCatchingUp(key, event);
	}
}

function whileDelivering(key: Key, event: KeyEvent): KeyStep | undefined {
	switch (event.type) {
		case 'delivered':
			if (event.rest === 'inMemory') return withoutFailure('delivering', 'deliver');
			return event.rest === 'inLog' ? backlogged : withoutFailure('idle', 'forget');
		case 'unavailable':
			return duringOutage(key);
		case 'threw': {
			const attempts = key.attempts + 1;
			const { delayMs } = event;
			// The cursor waits for this key, so only a few short delays pass in memory.
			const isSoon = delayMs !== undefined && delayMs < eventLimits.cursorSaveIntervalMs;
			if (isSoon && attempts < eventLimits.attemptsBeforeParking)
				return { state: 'delivering', attempts, isRetry: true, action: 'retry', delayMs };
			return parked(attempts, event, true);
		}
		default:
			return undefined;
	}
}

function whileCatchingUp(key: Key, event: KeyEvent): KeyStep | undefined {
	switch (event.type) {
		case 'read':
			return event.hasFound
				? moved(key, 'catchingUp', 'deliver')
				: withoutFailure('idle', 'release');
		case 'delivered':
			return withoutFailure('catchingUp', event.rest === 'inMemory' ? 'deliver' : 'read');
		case 'unavailable':
			return duringOutage(key);
		case 'threw':
			return parked(key.attempts + 1, event, key.attempts === 0 || event.delayMs === undefined);
		default:
			return undefined;
	}
}

type PlainAction = 'deliver' | 'read' | 'release' | 'forget';

function moved({ attempts, isRetry }: Key, state: KeyState, action: PlainAction): KeyStep {
	return { state, attempts, isRetry, action };
}

function withoutFailure(state: KeyState, action: PlainAction): KeyStep {
	return { state, attempts: 0, isRetry: false, action };
}

function duringOutage({ state, attempts }: Key): KeyStep {
	return { state, attempts, isRetry: true, action: 'awaitRecovery' };
}

function parked(
	attempts: number,
	{ error, delayMs }: Pick<Parking, 'error' | 'delayMs'>,
	isReported: boolean,
): KeyStep {
	const state = delayMs === undefined ? 'failed' : 'retrying';
	return { state, attempts, isRetry: true, action: 'park', delayMs, error, isReported };
}

export const backlogged: Key & Parking = {
	...idleKey,
	state: 'backlogged',
	action: 'park',
	delayMs: 0,
	error: '',
	isReported: false,
};
