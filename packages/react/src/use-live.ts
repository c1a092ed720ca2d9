'use client';

import { hashKey, type SkipToken, skipToken } from '@tanstack/react-query';
import type { LiveOptions } from 'flotilla/client';
import { useCallback, useEffect, useEffectEvent, useState } from 'react';
import type { LiveApi } from './operation-api.ts';

/** The state of a live query. */
export interface Live<Data, Problem> {
	/** The latest value, or the result of `reduce`; `undefined` before the first value. It stays during a reconnect. */
	readonly data: Data | undefined;
	/** `idle` with `skipToken`, `ended` after the service has ended the stream, and `failed` if no retry can help. */
	readonly status: 'idle' | 'connecting' | 'live' | 'reconnecting' | 'ended' | 'failed';
	/** The cause of `reconnecting` or `failed`; otherwise `null`. */
	readonly error: Problem | null;
	/** Drops `data`, and starts again from the input. */
	readonly restart: () => void;
}

/** Options of `useLive`. A new function does not reconnect. */
export interface UseLiveOptions<Value, Data> extends Pick<LiveOptions, 'consistency'> {
	/** Folds each value into `data`. It gets `undefined` for the first value, and again when the query starts again. */
	readonly reduce?: (data: Data | undefined, value: Value) => Data;
	/** Runs for each value, also for those that React does not render. */
	readonly onValue?: (value: Value) => void;
}

type State<Data, Problem> = Omit<Live<Data, Problem>, 'restart'>;

/**
 * Follows a streaming query while the component is mounted, and reconnects and resumes as `liveClient` does. Another
 * input starts another query. It opens no connection while a server renders.
 *
 * @example
 * const { data, status } = useLive(useApi(Tasks).watch, { id });
 */
export function useLive<Variables, Value, Problem, Data = Value>(
	query: LiveApi<Variables, Value, Problem>,
	input: NoInfer<Variables> | SkipToken,
	options: UseLiveOptions<Value, Data> = {},
): Live<Data, Problem> {
	const isSkipped = input === skipToken;
	const [starts, setStarts] = useState(0);
	const run = hashKey([query.key, isSkipped, input, options.consistency, starts]);
	const [shown, setShown] = useState<{ run: string; state: State<Data, Problem> }>();

	const receive = useEffectEvent((data: Data | undefined, value: Value): Data => {
		options.onValue?.(value);
		return options.reduce ? options.reduce(data, value) : (value as unknown as Data);
	});
	const follow = useEffectEvent(async (current: string, signal: AbortSignal): Promise<void> => {
		if (isSkipped) return;
		let data: Data | undefined;
		let isFirst = true;
		const show = (status: Live<Data, Problem>['status'], error: unknown = null): void => {
			if (signal.aborted) return;
			setShown({ run: current, state: { data, status, error: error as Problem | null } });
		};
		const values = query.follow(input as Variables, {
			signal,
			...(options.consistency && { consistency: options.consistency }),
			onOpen() {
				// A query that cannot resume repeats its values.
				isFirst ||= !query.resumes;
				show('live');
			},
			onRetry: (error) => show('reconnecting', error),
		});
		try {
			for await (const value of values) {
				if (signal.aborted) return;
				data = receive(isFirst ? undefined : data, value);
				isFirst = false;
				show('live');
			}
			show('ended');
		} catch (error) {
			show('failed', error);
		}
	});
	useEffect(() => {
		const leaving = new AbortController();
		void follow(run, leaving.signal);
		return () => {
			leaving.abort();
			// A hidden <Activity> keeps its state, and must not return as `live`.
			setShown(undefined);
		};
	}, [run]);

	const restart = useCallback(() => setStarts((count) => count + 1), []);
	if (shown?.run === run) return { ...shown.state, restart };
	return { data: undefined, status: isSkipped ? 'idle' : 'connecting', error: null, restart };
}
