import { EventEmitter, once } from 'node:events';
import { ApiProvider, type ApiProviderProps } from '@flotilla/react';
import { QueryClient, QueryClientProvider } from '@tanstack/react-query';
import { Window } from 'happy-dom';
import { createElement, type ReactNode, StrictMode, useEffect } from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';

const window = new Window();
Object.assign(globalThis, { window });

/** A request that the page has sent. */
interface Sent {
	readonly url: string;
	readonly headers: Headers;
	readonly signal: AbortSignal;
	/** Breaks its connection. */
	readonly cut: () => void;
}

function Subject<Result>(props: {
	useSubject: () => Result;
	onCommit: (result: Result) => void;
}): ReactNode {
	const result = props.useSubject();
	useEffect(() => props.onCommit(result));
	return null;
}

/** Renders a hook with React in StrictMode, for the viewer of a token `USER.TENANT`. */
export function openPage<Result>(baseUrl: string, token: string, useSubject: () => Result) {
	const queryClient = new QueryClient({
		defaultOptions: {
			queries: { retryDelay: 0, gcTime: Infinity },
			mutations: { retryDelay: 0, gcTime: Infinity },
		},
	});
	const root = createRoot(window.document.createElement('div') as never);
	const commits = new EventEmitter();
	const page = {
		queryClient,
		/** The token that the app's store has now. */
		token,
		sent: [] as Sent[],
		/** The result of each render that React has committed. */
		results: [] as Result[],
		/** Runs when a response has arrived. If it throws, the response is lost. */
		onResponse: (): void => {},
		render(props: Partial<ApiProviderProps> = {}): void {
			const [user = '', organization = ''] = page.token.split('.');
			const viewer = { user, organization };
			const provider = createElement(
				ApiProvider,
				{ baseUrl, viewer, token: () => page.token, fetch: send, ...props },
				createElement(Subject<Result>, { useSubject, onCommit }),
			);
			const tree = createElement(QueryClientProvider, { client: queryClient }, provider);
			flushSync(() => root.render(createElement(StrictMode, null, tree)));
		},
		async until(isReached: (result: Result) => unknown = () => true): Promise<Result> {
			for (; ; await once(commits, 'commit')) {
				const result = page.results.at(-1);
				if (result !== undefined && isReached(result)) return result;
			}
		},
		[Symbol.dispose]: () => root.unmount(),
	};
	async function send(url: string, init: RequestInit): Promise<Response> {
		const connection = new AbortController();
		const signal = AbortSignal.any([init.signal as AbortSignal, connection.signal]);
		page.sent.push({
			url,
			headers: new Headers(init.headers),
			signal,
			cut: () => connection.abort(),
		});
		const response = await fetch(url, { ...init, signal });
		page.onResponse();
		return response;
	}
	function onCommit(result: Result): void {
		page.results.push(result);
		commits.emit('commit');
	}
	page.render();
	return page;
}
