import { type Signal, signal } from '@preact/signals';
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { colourScheme, toggleColourScheme } from '../state/colour-scheme.ts';
import { isGraphql, loadApi, loaded, selected } from '../state/loaded-api.ts';
import { isAskingForToken, token, tokenState } from '../state/token.ts';
import type { GraphqlPage } from './graphql.tsx';
import { Icon } from './icons.tsx';
import { OperationPage } from './operation.tsx';
import { isListOpen, OperationList } from './operation-list.tsx';
import { Overview } from './overview.tsx';
import { TokenDialog } from './token-dialog.tsx';

/** The address without an operation. */
const OVERVIEW = '#';

/** The page for GraphQL, which only its visitors load. */
const graphqlPage: Signal<typeof GraphqlPage | undefined> = signal(undefined);

export function Page(): JSX.Element {
	const main = useRef<HTMLElement>(null);
	useTitleAndFocus(main);
	useGraphqlPage();
	const { value } = loaded;
	return (
		<>
			<Top skip={() => main.current?.focus()} />
			<div class="columns">
				{value.state === 'ready' && <OperationList api={value.api} />}
				<main ref={main} tabIndex={-1}>
					<Content />
				</main>
			</div>
			<TokenDialog />
		</>
	);
}

function Content(): JSX.Element {
	const { value } = loaded;
	if (value.state === 'loading') return <p class="note">Reading /openapi.json ...</p>;
	if (value.state === 'failed') {
		return (
			<div class="problem" role="alert">
				<h1>/openapi.json cannot be read</h1>
				<p>{value.reason}</p>
				<button type="button" onClick={() => void loadApi()}>
					Try again
				</button>
			</div>
		);
	}
	if (isGraphql.value) {
		const View = graphqlPage.value;
		if (View === undefined) return <p class="note">Loading ...</p>;
		return <View path={value.api.graphql} />;
	}
	const operation = selected.value;
	if (operation === undefined) return <Overview api={value.api} />;
	return <OperationPage key={operation.id} operation={operation} api={value.api} />;
}

function Top({ skip }: { readonly skip: () => void }): JSX.Element {
	const { value } = loaded;
	const other = colourScheme() === 'dark' ? 'light' : 'dark';
	return (
		<header class="top">
			{/* No link: an address after # names an operation here. */}
			<button type="button" class="skip" onClick={skip}>
				Skip to the content
			</button>
			<button
				type="button"
				class="quiet menu"
				aria-expanded={isListOpen.value}
				aria-controls="operations"
				onClick={() => {
					isListOpen.value = !isListOpen.value;
				}}
			>
				<Icon name="menu" />
				<span class="unseen">Operations</span>
			</button>
			<a class="title" href={OVERVIEW}>
				{value.state === 'ready' ? value.api.title : 'API'}
				{value.state === 'ready' && <span class="version">{value.api.version}</span>}
			</a>
			<div class="tools">
				<button
					type="button"
					class={token.value !== '' && tokenState.value === 'set' ? 'quiet has-token' : 'quiet'}
					onClick={() => {
						isAskingForToken.value = true;
					}}
				>
					<Icon name="key" />
					{token.value === '' ? 'Set token' : `Token ${tokenState.value}`}
				</button>
				<button type="button" class="quiet" onClick={toggleColourScheme}>
					<Icon name={other === 'dark' ? 'moon' : 'sun'} />
					<span class="unseen">Use {other} colours</span>
				</button>
			</div>
		</header>
	);
}

function useGraphqlPage(): void {
	const isWanted = isGraphql.value;
	useEffect(() => {
		if (!isWanted || graphqlPage.value !== undefined) return;
		void import('./graphql.tsx').then(({ GraphqlPage }) => {
			graphqlPage.value = GraphqlPage;
		});
	}, [isWanted]);
}

/** Treats a new operation as a new page: sets the title and moves the focus, also for screen readers. */
function useTitleAndFocus(main: { readonly current: HTMLElement | null }): void {
	const wasShown = useRef<string | undefined>(undefined);
	const { value } = loaded;
	const title = value.state === 'ready' ? value.api.title : 'API';
	const isReady = value.state === 'ready' && (!isGraphql.value || graphqlPage.value !== undefined);
	const shown = isGraphql.value ? 'GraphQL' : (selected.value?.id ?? '');
	useLayoutEffect(() => {
		if (!isReady) return;
		document.title = shown === '' ? title : `${shown} - ${title}`;
		if (wasShown.current !== undefined && wasShown.current !== shown) {
			scrollTo(0, 0);
			main.current?.querySelector<HTMLElement>('h1')?.focus({ preventScroll: true });
		}
		wasShown.current = shown;
	}, [isReady, shown, title, main]);
}
