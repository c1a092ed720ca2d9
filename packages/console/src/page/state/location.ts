// The address holds the page, its filters and the time range, so that every view can be sent as a link.
import { computed, signal } from '@preact/signals';

type Parameters = Readonly<Record<string, string | number | boolean | undefined>>;

const hash = signal(location.hash);
addEventListener('hashchange', () => {
	hash.value = location.hash;
});

export const pageName = computed(() => /^#\/(\w+)/.exec(hash.value)?.[1] ?? 'map');

export const parameters = computed<Readonly<Record<string, string | undefined>>>(() =>
	Object.fromEntries(new URLSearchParams(hash.value.split('?')[1])),
);

/** Leaves out empty values. */
export function queryString(values: object): string {
	const given = Object.entries(values).filter(([, value]) => value !== undefined && value !== '');
	return given.length === 0 ? '' : `?${new URLSearchParams(given)}`;
}

/** The address of a page, with the current time range. */
export function linkTo(page: string, own: Parameters = {}): string {
	const { minutes, fromMs, toMs } = parameters.value;
	return `#/${page}${queryString({ minutes, fromMs, toMs, ...own })}`;
}

/** The address of this page with other parameters, from the first row. */
export function linkWith(changes: Parameters): string {
	return linkTo(pageName.value, { ...parameters.value, cursor: undefined, ...changes });
}

export function change(changes: Parameters): void {
	location.hash = linkWith(changes);
	hash.value = location.hash;
}
