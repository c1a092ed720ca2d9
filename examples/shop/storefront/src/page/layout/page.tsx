import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { address, firstAddress } from './navigation.ts';

interface PageProps {
	readonly title: string;
	readonly class?: string;
	readonly children: ComponentChildren;
}

/** One view. After a navigation its heading gets the focus, so that screen readers start there. */
export function Page({ title, class: name = '', children }: PageProps) {
	const headingRef = useRef<HTMLHeadingElement>(null);
	useLayoutEffect(() => {
		document.title = `${title} · Quayside`;
	}, [title]);
	useLayoutEffect(() => {
		const isSearching = document.activeElement?.closest('search') != null;
		const hasNavigated = address.peek() !== firstAddress;
		if (hasNavigated && !isSearching) headingRef.current?.focus({ preventScroll: true });
	}, []);
	return (
		<main id="main" class={name} tabIndex={-1}>
			<h1 ref={headingRef} tabIndex={-1}>
				{title}
			</h1>
			{children}
		</main>
	);
}

interface MessagePageProps {
	readonly title: string;
	readonly children: ComponentChildren;
	readonly href: string;
	readonly action: string;
}

/** An empty view with a link to another one. */
export function MessagePage({ title, children, href, action }: MessagePageProps) {
	return (
		<Page title={title} class="narrow">
			<p class="lead">{children}</p>
			<a class="button main" href={href}>
				{action}
			</a>
		</Page>
	);
}
