// Takes only the types of the contract: the server has checked each result, and a trace may have 10,000 spans.
import { computed, signal } from '@preact/signals';
import type { InputOf, OutputOf } from 'flotilla/client';
import { useEffect, useState } from 'preact/hooks';
import type { Console } from '../../contract.ts';
import { heard, lostSinceMs, watchConnection } from './connection.ts';
import { parameters, queryString } from './location.ts';
import { keep, recall } from './preferences.ts';
import { isLive, timeRange } from './time.ts';

type Queries = (typeof Console)['definition']['queries'];
export type Commands = (typeof Console)['definition']['commands'];
export type Result<Name extends keyof Queries> = OutputOf<Queries[Name]['output']>;

/** The fields of an input, also as texts from the address. The server checks them. */
type Question<Name extends keyof Queries> = {
	readonly [Field in keyof InputOf<Queries[Name]['input']>]:
		| InputOf<Queries[Name]['input']>[Field]
		| string
		| undefined;
};

/** The last result, and the error of a later attempt. Both are absent while the first one loads. */
export interface Loading<Value> {
	readonly value?: Value;
	readonly error?: string;
}

const TOKEN_NAME = 'flotilla-console-token';
const RESPONSE_TIMEOUT_MS = 20_000;

export const token = signal(recall('sessionStorage', TOKEN_NAME) ?? '');
export const isLockedOut = signal(false);
/** Only disables buttons: the server checks the role. */
export const isReadOnly = signal(false);
export const cannotChange = computed(() => isReadOnly.value || lostSinceMs.value !== undefined);
export const changesMade = signal(0);

export function signIn(given: string): void {
	keep('sessionStorage', TOKEN_NAME, given);
	token.value = given;
	isLockedOut.value = false;
}

async function request(target: string, init: RequestInit): Promise<unknown> {
	const headers = {
		...init.headers,
		...(token.value && { authorization: `Bearer ${token.value}` }),
	};
	const response = await fetch(`api/v1/${target}`, { ...init, headers }).catch(() => {
		throw new Error('The console does not respond.');
	});
	if (response.ok) {
		const result = await response.json();
		heard();
		return result;
	}
	if (response.status === 401 || response.status === 403) isLockedOut.value = true;
	const problem = await response.json().catch(() => ({}));
	throw new Error(
		problem.data?.reason ?? problem.detail ?? `The response has status ${response.status}.`,
	);
}

export function watchConsole(): () => void {
	return watchConnection((signal) => request('session', { signal }));
}

/** Makes an idempotency key. `randomUUID` is missing without HTTPS. */
export function newKey(): string {
	return crypto.getRandomValues(new Uint32Array(4)).join('-');
}

/** Sends a command, and refreshes all views. */
export async function send<Name extends keyof Commands>(
	name: Name,
	input: object,
	idempotencyKey: string,
): Promise<OutputOf<Commands[Name]['output']>> {
	try {
		const output = await request(
			name.replace(/[A-Z]/, (letter) => `-${letter.toLowerCase()}`),
			{
				method: 'POST',
				headers: { 'content-type': 'application/json', 'idempotency-key': idempotencyKey },
				body: JSON.stringify(input),
			},
		);
		return output as OutputOf<Commands[Name]['output']>;
	} finally {
		changesMade.value++;
	}
}

interface QueryOptions<Value> {
	/** Adds the chosen time range to the input. */
	readonly inRange?: boolean;
	readonly everyMs?: number;
	/** New rows push the others down, so it waits while the user points at one or reads it. */
	readonly isList?: boolean;
	/** Refreshes also while the user has paused the page. */
	readonly isAlwaysLive?: boolean;
	/** Stops refreshing after a result. */
	readonly isFinal?: (value: Value) => boolean;
}

/** Asks a query, and again and again while the page is live and visible. */
export function useQuery<Name extends keyof Queries>(
	name: Name,
	input: Question<Name>,
	{
		inRange = false,
		everyMs = 3_000,
		isList,
		isAlwaysLive,
		isFinal,
	}: QueryOptions<Result<Name>> = {},
): Loading<Result<Name>> {
	const { minutes, fromMs, toMs } = parameters.value;
	const key = JSON.stringify([name, input, inRange && [minutes, fromMs, toMs]]);
	const [state, setState] = useState<Loading<Result<Name>> & { readonly key?: string }>({});
	useEffect(() => {
		const left = new AbortController();
		let isLoading = false;
		const load = async (): Promise<void> => {
			isLoading = true;
			const signal = AbortSignal.any([left.signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]);
			try {
				const value = (await request(
					name + queryString({ ...(inRange && timeRange()), ...input }),
					{ signal },
				)) as Result<Name>;
				setState({ key, value });
				if (isFinal?.(value)) clearInterval(timer);
			} catch (error) {
				if (left.signal.aborted) return;
				setState((last) => ({
					...(last.key === key && last),
					key,
					error: (error as Error).message,
				}));
			}
			isLoading = false;
		};
		const refresh = (): void => {
			const isHeld =
				isList && document.querySelector('tbody:hover, tbody:focus-within, .log-line[open]');
			if ((isLive.value || isAlwaysLive) && !document.hidden && !isLoading && !isHeld) void load();
		};
		void load();
		const timer = setInterval(refresh, everyMs);
		return () => {
			left.abort();
			clearInterval(timer);
		};
	}, [key, changesMade.value]);
	return state.key === key ? state : {};
}
