import type { LoggedType } from '../../contract/compile-events.ts';
import type { WireSchema } from '../../contract/schema.ts';
import { checkNow } from '../../contract/schema.ts';
import type { ErrorCode } from '../../errors/error-table.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { eventName, type StreamEvent } from '../events/model/event.ts';
import { upcastEvent } from '../events/model/stored-data.ts';
import { aggregateLimits } from './limits.ts';

/** The checked definition of an aggregate, without its types. */
export interface Model {
	readonly name: string;
	readonly state: WireSchema;
	/** JSON, so that each fold begins with its own copy. */
	readonly initial: string;
	readonly events: ReadonlyMap<string, LoggedType>;
	readonly evolve: Readonly<Record<string, (state: unknown, data: unknown) => unknown>>;
	readonly retired: readonly string[];
	readonly revision: number | undefined;
	readonly allTenants: boolean;
}

/** An event as `evolve` takes it. */
export interface ReadEvent {
	readonly name: string;
	readonly data: unknown;
}

/**
 * Reads a stored event in today's form. It must match its schema: a guess would become a wrong state.
 *
 * @throws {FlotillaError} `FLOTILLA_AGGREGATE_UNREADABLE`; `FLOTILLA_UNAVAILABLE` for a newer schema version, so that the
 *   caller retries on an instance that is already updated.
 */
export function readEvent(
	model: Model,
	event: Pick<StreamEvent, 'event' | 'data' | 'schemaVersion' | 'stream' | 'version'>,
): ReadEvent {
	const name = eventName(event.event);
	if (model.retired.includes(name)) return { name, data: JSON.parse(event.data) };
	const type = model.events.get(name);
	if (type === undefined)
		throw unreadable(event, `is the event '${name}', which the aggregate no longer has`);
	const current = upcastEvent(type, event);
	if ('problem' in current) {
		const code = current.cause === 'newer' ? 'FLOTILLA_UNAVAILABLE' : undefined;
		throw unreadable(event, current.problem, code);
	}
	const checked = checkNow(type.data, current.value);
	if (checked.issues === undefined) return { name, data: checked.value };
	const [first] = checked.issues;
	throw unreadable(
		event,
		`does not match the schema of '${name}': ${first?.path} ${first?.message}`,
	);
}

export function unreadable(
	{ stream, version }: Pick<StreamEvent, 'stream' | 'version'>,
	reason: string,
	code: ErrorCode = 'FLOTILLA_AGGREGATE_UNREADABLE',
): FlotillaError {
	return new FlotillaError(code, `Version ${version} of ${stream} ${reason}.`);
}

/** The state after an event. May change `state` itself. */
export function evolved({ evolve }: Model, state: unknown, { name, data }: ReadEvent): unknown {
	const next = evolve[name];
	return next === undefined ? state : next(state, data);
}

/**
 * Checks a state and returns its JSON. Keeps fields that the schema lacks, or a snapshot would differ from a replay.
 *
 * @throws {FlotillaError} `FLOTILLA_OUTPUT_INVALID`
 */
export function stateJson(schema: WireSchema, state: unknown, stream: string): string {
	const [issue] = checkNow(schema, state).issues ?? [];
	const json = issue === undefined ? JSON.stringify(state) : '';
	if (issue === undefined && json.length <= aggregateLimits.stateLength) return json;
	const reason =
		issue === undefined
			? `it is longer than ${aggregateLimits.stateLength} characters`
			: `${issue.path || '(the whole value)'}: ${issue.message}`;
	const message = `The state of ${stream} is invalid: ${reason}.`;
	throw new FlotillaError('FLOTILLA_OUTPUT_INVALID', message, { effect: 'none' });
}

/** Finds the types of the events that a decision has returned. */
export function decidedEvents(
	{ name, events }: Model,
	decided: readonly object[],
): readonly { readonly type: LoggedType; readonly data: unknown }[] {
	if (!Array.isArray(decided)) {
		// An async function may reject later.
		Promise.resolve(decided).catch(() => {});
		throw new TypeError(
			`A decision of the aggregate '${name}' must return an array of events, without awaiting.`,
		);
	}
	return decided.map((event) => {
		const keys = Object.keys(event ?? {});
		const type = events.get(keys.join());
		if (type !== undefined) return { type, data: event[type.name] };
		const known = [...events.keys()].join(', ');
		throw new TypeError(
			`An event of the aggregate '${name}' has the keys [${keys.join(', ')}], but needs exactly one of: ${known}.`,
		);
	});
}
