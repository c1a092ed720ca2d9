import type { JSX } from 'preact';

const PATHS = {
	moon: 'M16.5 12.3A7 7 0 0 1 7.7 3.5a7 7 0 1 0 8.8 8.8Z',
	sun: 'M6.5 10a3.5 3.5 0 0 0 7 0 3.5 3.5 0 0 0-7 0M10 1.8v2M10 16.2v2M1.8 10h2M16.2 10h2M4.2 4.2l1.4 1.4M14.4 14.4l1.4 1.4M4.2 15.8l1.4-1.4M14.4 5.6l1.4-1.4',
	key: 'M3 13.5a3.5 3.5 0 0 0 7 0 3.5 3.5 0 0 0-7 0M9 11l7.5-7.5M13.2 6.8l2.5 2.5',
	menu: 'M3 5.5h14M3 10h14M3 14.5h14',
} as const;

export function Icon({ name }: { readonly name: keyof typeof PATHS }): JSX.Element {
	return (
		<svg class="icon" viewBox="0 0 20 20" aria-hidden="true" focusable="false">
			<path d={PATHS[name]} />
		</svg>
	);
}
