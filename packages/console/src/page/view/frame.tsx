import { useEffect, useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks';
import { isLockedOut, token, useQuery, watchConsole } from '../state/api.ts';
import { lostSinceMs } from '../state/connection.ts';
import { change, linkTo, pageName, parameters } from '../state/location.ts';
import { toggleColourScheme } from '../state/preferences.ts';
import { isLive, setClock, timeRange, USUAL_MINUTES } from '../state/time.ts';
import { Confirmation } from './action.tsx';
import { Badge, Notice } from './elements.tsx';
import { bytes, duration, time } from './format.ts';
import { Icon } from './icon.tsx';
import { type Page, pages } from './pages.ts';
import { listenForShortcuts } from './shortcuts.ts';
import { Session, SignIn } from './sign-in.tsx';

const RANGES_MINUTES = [1, 5, 15, 60, 360, 1_440, 10_080, 43_200];

export function Frame() {
	return isLockedOut.value ? <SignIn /> : <SignedIn />;
}

function SignedIn() {
	const page = pages.find(({ name }) => name === pageName.value) ?? pages[0];
	const { id } = parameters.value;
	const status = useQuery('status', {}, { everyMs: 10_000 }).value;
	const heading = useRef<HTMLHeadingElement>(null);
	useLayoutEffect(listenForShortcuts, []);
	useEffect(watchConsole, []);
	useEffect(() => status && setClock(status.nowMs), [status]);
	useLayoutEffect(() => {
		document.title = `${page.title} · Flotilla console`;
		heading.current?.focus();
		scrollTo(0, 0);
	}, [page, id]);
	return (
		<div class="frame">
			<Navigation current={page} sizeBytes={status?.sizeBytes} />
			<main>
				<header class="top">
					<h1 ref={heading} tabIndex={-1}>
						{page.title}
					</h1>
					{page.hasRange && !id && <RangeChoice />}
					<Liveness />
					<button
						type="button"
						aria-label="Switch between light and dark"
						onClick={toggleColourScheme}
					>
						<Icon name="scheme" />
					</button>
					{token.value && <Session />}
				</header>
				{lostSinceMs.value !== undefined && (
					<Notice tone="bad">
						<b>The console does not respond.</b> This page shows the state of{' '}
						{time(lostSinceMs.value)}, and keeps trying. If the console has stopped, so have its
						bulk actions. After a restart it may have another address, which its command prints.
					</Notice>
				)}
				{status?.warnings.map((warning) => (
					<Notice key={warning} tone="warn">
						{warning}
					</Notice>
				))}
				<Content key={page.name} View={page.View} />
				<Confirmation />
			</main>
		</div>
	);
}

function Liveness() {
	const toggle = (): void => {
		isLive.value = !isLive.value;
	};
	const usual = isLive.value ? ['good', 'Live'] : ['plain', 'Paused'];
	const [tone, text] = lostSinceMs.value === undefined ? usual : ['bad', 'Offline'];
	return (
		<button type="button" class="live" onClick={toggle}>
			<span class={`dot ${tone}`} />
			{text}
		</button>
	);
}

/** Keeps the other pages usable if one cannot show its data. */
function Content({ View }: Pick<Page, 'View'>) {
	const [error] = useErrorBoundary((thrown) => reportError(thrown));
	return error ? <Notice tone="bad">This page has failed: {String(error)}</Notice> : <View />;
}

function Navigation({
	current,
	sizeBytes,
}: {
	readonly current: Page;
	readonly sizeBytes: number | undefined;
}) {
	const alerts = useQuery('alerts', {}, { everyMs: 5_000 }).value?.rows ?? [];
	const open = alerts.filter(({ untilMs }) => untilMs === undefined).length;
	return (
		<nav aria-label="Pages">
			<div class="brand">
				<Icon name="boat" />
				Flotilla
			</div>
			{pages.map(({ name, title, key }) => (
				<a key={name} href={linkTo(name)} aria-current={name === current.name ? 'page' : undefined}>
					<Icon name={name} />
					{title}
					{name === 'alerts' && open > 0 && <Badge tone="bad">{open}</Badge>}
					<span class="shortcut" aria-hidden="true">
						g {key}
					</span>
				</a>
			))}
			<footer>
				<p>
					<kbd>/</kbd> search <kbd>j</kbd> <kbd>k</kbd> rows
				</p>
				<p>
					<a href="docs">API</a>
					{sizeBytes !== undefined && ` · ${bytes(sizeBytes)} kept`}
				</p>
			</footer>
		</nav>
	);
}

function RangeChoice() {
	const { fromMs, toMs } = timeRange();
	return (
		<select
			aria-label="Time range"
			value={toMs ? '' : (parameters.value.minutes ?? USUAL_MINUTES)}
			onChange={({ currentTarget }) =>
				change({ minutes: currentTarget.value, fromMs: undefined, toMs: undefined })
			}
		>
			{toMs && (
				<option value="">
					{time(fromMs)} to {time(toMs)}
				</option>
			)}
			{RANGES_MINUTES.map((minutes) => (
				<option key={minutes} value={minutes}>
					Last {duration(minutes * 60_000)}
				</option>
			))}
		</select>
	);
}
