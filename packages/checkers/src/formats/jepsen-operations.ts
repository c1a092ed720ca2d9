import { HistoryError } from '../history/history-error.ts';
import type { JsonValue } from './json-items.ts';

/** A line of a Jepsen history: a call or its completion. */
export interface JepsenEvent {
	/** The line number, from 1. */
	readonly line: number;
	/** `undefined` if the history does not name the process. */
	readonly process: number | undefined;
	readonly type: 'invoke' | 'ok' | 'fail' | 'info';
	readonly f: string;
	/** `undefined` if the history has no `:key`. */
	readonly key: JsonValue | undefined;
	readonly value: JsonValue;
}

export function isEventType(value: unknown): value is JepsenEvent['type'] {
	return value === 'invoke' || value === 'ok' || value === 'fail' || value === 'info';
}

/** A call and its completion, not yet interpreted by a model. */
export interface JepsenOperation {
	/** The line of the call. */
	readonly line: number;
	readonly process: number | string;
	readonly f: string;
	readonly key: JsonValue | undefined;
	/** `:value` of the call. */
	readonly called: JsonValue;
	/** `:value` of the completion; `undefined` if there is none. */
	readonly returned: JsonValue | undefined;
	/** Also `info` if there is no completion. */
	readonly type: 'ok' | 'fail' | 'info';
	/** The index of the call among the events. */
	readonly calledAt: number;
	/** The index of the completion; `Infinity` for `info`. */
	readonly returnedAt: number;
}

/**
 * Matches calls with their completions. After `info`, a process must not reuse its name; if it
 * does, the call is a separate operation. Without process numbers, operations run one at a time,
 * each in its own process.
 *
 * @throws {HistoryError} if a completion has no call, or a process has two calls in progress
 */
export function pairEvents(events: readonly JepsenEvent[]): JepsenOperation[] {
	const operations: JepsenOperation[] = [];
	const open = new Map<number | undefined, number>();
	for (const [at, event] of events.entries()) {
		const { line, process, type, f, key, value } = event;
		const who = process === undefined ? 'a process without a number' : `process ${process}`;
		const place = open.get(process);
		if (type === 'invoke') {
			if (place !== undefined) {
				throw new HistoryError(`${who} calls ${f} while its last call is in progress`, line);
			}
			open.set(process, operations.length);
			const own = process ?? `call ${operations.length}`;
			const call = { line, process: own, f, key, called: value, calledAt: at };
			operations.push({ ...call, returned: undefined, type: 'info', returnedAt: Infinity });
			continue;
		}
		const call = place === undefined ? undefined : operations[place];
		if (place === undefined || call === undefined) {
			throw new HistoryError(
				`${who} has no open call that this ${type} of ${f} could complete`,
				line,
			);
		}
		if (call.f !== f)
			throw new HistoryError(`${who} called ${call.f} but got a response to ${f}`, line);
		open.delete(process);
		const returnedAt = type === 'info' ? Infinity : at;
		operations[place] = { ...call, returned: value, type, returnedAt };
	}
	return operations;
}
