import { sameJson } from '../call/input-digest.ts';
import { storedJson } from '../contract/stored-json.ts';
import { schemaVersionOf } from '../contract/upcast.ts';
import type {
	Aggregate,
	AggregateEvents,
	NewEvent,
} from '../features/event-sourcing/definition.ts';
import {
	decidedEvents,
	evolved,
	type Model,
	readEvent,
	stateJson,
} from '../features/event-sourcing/fold.ts';
import { modelOf } from '../features/event-sourcing/model.ts';
import { defaultLimits } from '../limits.ts';

/** A stream with a past. */
export interface Given<State, E extends AggregateEvents> {
	readonly state: State;
	/** Names the decision under test: the function that a command gives to `change`. */
	when(decide: (state: State, version: number) => readonly NewEvent<E>[]): Decided<State, E>;
}

/** The expectations of a decision. None is named `then`, which `await` would call. */
export interface Decided<State, E extends AggregateEvents> {
	/** Throws unless the decision returns exactly these events. Returns the stream after them. */
	thenEvents(expected: readonly NewEvent<E>[]): Given<State, E>;
	/** Throws unless the decision throws an error with this `code`, or with a message that matches. */
	thenThrows(expected: string | RegExp): void;
}

/**
 * Tests a decision of an aggregate without a database. Checks events and states by their schemas, as `change` does.
 *
 * @example
 * given(Order, [{ placed: { total: 5 } }]).when(pay('card')).thenEvents([{ paid: { by: 'card' } }]);
 */
export function given<State, E extends AggregateEvents>(
	aggregate: Aggregate<State, E>,
	past: NoInfer<readonly NewEvent<E>[]> = [],
): Given<State, E> {
	const json = folded(modelOf(aggregate), past);
	return {
		state: JSON.parse(json),
		when: (decide) => ({
			thenEvents: (expected) => {
				const events = decide(JSON.parse(json), past.length);
				if (sameJson(events, expected)) return given(aggregate, [...past, ...events]);
				throw new Error(
					`The decision returned ${JSON.stringify(events)}, not ${JSON.stringify(expected)}.`,
				);
			},
			thenThrows: (expected) => expectError(() => decide(JSON.parse(json), past.length), expected),
		}),
	};
}

function folded(model: Model, events: readonly object[]): string {
	const stream = model.name;
	const state = decidedEvents(model, events).reduce<unknown>((before, { type, data }, index) => {
		const stored = storedJson(type.data, data, defaultLimits, 'eventLength');
		if ('problem' in stored)
			throw new TypeError(`The event ${type.address} is invalid: ${stored.problem}.`);
		const event = {
			stream,
			version: index + 1,
			event: type.address,
			data: stored.json,
			schemaVersion: schemaVersionOf(type),
		};
		return evolved(model, before, readEvent(model, event));
	}, JSON.parse(model.initial));
	return stateJson(model.state, state, stream);
}

function expectError(decide: () => unknown, expected: string | RegExp): void {
	let events: unknown;
	try {
		events = decide();
	} catch (cause) {
		const { code, message = '' } = Object(cause);
		if (typeof expected === 'string' ? code === expected : expected.test(message)) return;
		throw new Error(`The decision threw '${cause}', not ${expected}.`, { cause });
	}
	throw new Error(
		`The decision returned ${JSON.stringify(events)}, and did not throw ${expected}.`,
	);
}
