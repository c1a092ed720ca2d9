import type { ComponentChildren } from 'preact';
import type { Loading } from '../state/api.ts';
import { lostSinceMs } from '../state/connection.ts';
import { colourOf } from './colours.ts';

export type Tone = 'good' | 'bad' | 'warn' | 'plain';

interface Parent {
	readonly children?: ComponentChildren;
}

export function Card({
	title,
	note,
	children,
}: Parent & { readonly title: string; readonly note?: ComponentChildren }) {
	return (
		<section class="card" aria-label={title}>
			<header>
				<h2>{title}</h2>
				<div class="note">{note}</div>
			</header>
			{children}
		</section>
	);
}

/** Shows a result once it has loaded. After an error, the last result stays below it. */
export function Loaded<Value>({
	from: { value, error },
	children,
}: {
	readonly from: Loading<Value>;
	readonly children: (value: Value) => ComponentChildren;
}) {
	return (
		<>
			{error && lostSinceMs.value === undefined && <Notice tone="bad">{error}</Notice>}
			{value !== undefined
				? children(value)
				: !error && (
						<p class="empty" aria-busy="true">
							Loading…
						</p>
					)}
		</>
	);
}

export function Notice({ tone, children }: Parent & { readonly tone: Tone }) {
	return (
		<div class={`notice ${tone}`} role="status">
			{children}
		</div>
	);
}

export function Badge({ tone = 'plain', children }: Parent & { readonly tone?: Tone }) {
	return <span class={`badge ${tone}`}>{children}</span>;
}

export function Dot({ colour }: { readonly colour: string }) {
	return <span class="dot" style={{ background: colour }} />;
}

export function ServiceName({
	name,
	shard,
}: {
	readonly name: string;
	readonly shard?: number | undefined;
}) {
	return (
		<span class="service">
			<Dot colour={colourOf(name)} />
			{name}
			{shard !== undefined && <Badge>shard {shard}</Badge>}
		</span>
	);
}

/** A name with an id below it. */
export function Named({ id, children }: Parent & { readonly id: string }) {
	return (
		<>
			{children}
			<br />
			<code class="quiet">{id}</code>
		</>
	);
}

/** A bar beside a number. `share` is 0 to 1. */
export function Meter({ share, tone = 'plain' }: { readonly share: number; readonly tone?: Tone }) {
	return (
		<span class={`meter ${tone}`}>
			<span style={{ width: `${Math.max(0, Math.min(1, share)) * 100}%` }} />
		</span>
	);
}

/** Names and values; leaves out those without a value. */
export function Facts({
	of,
	look = 'facts',
}: {
	readonly of: Readonly<Record<string, ComponentChildren>>;
	readonly look?: 'facts' | 'tiles';
}) {
	const given = Object.entries(of).filter(([, value]) => value !== undefined && value !== '');
	return (
		<dl class={look}>
			{given.map(([name, value]) => (
				<div key={name}>
					<dt>{name}</dt>
					<dd>{typeof value === 'boolean' ? String(value) : value}</dd>
				</div>
			))}
		</dl>
	);
}

/** The first line of the deepest cause of an error, and the whole text on demand. */
export function ErrorText({ text }: { readonly text: string }) {
	const [first] = (text.split(/\sCaused by: /).at(-1) ?? '').split('\n');
	if (first === text) return <div class="error-text">{first}</div>;
	return (
		<details class="error-text">
			<summary>{first}</summary>
			<pre>{text}</pre>
		</details>
	);
}

/** Lets wide content scroll sideways on a small screen. */
export function Scroller({ children }: Parent) {
	return (
		// biome-ignore lint/a11y/noNoninteractiveTabindex: a keyboard scrolls only what has the focus
		<div class="scroller" tabIndex={0}>
			{children}
		</div>
	);
}
