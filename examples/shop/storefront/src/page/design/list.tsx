import { useLayoutEffect, useRef } from 'preact/hooks';
import { address, go } from '../layout/navigation.ts';

/** The beginning of a list. `nextCursor` is absent if there are no more items. */
export interface List<Item> {
	readonly items: readonly Item[];
	readonly nextCursor?: string | undefined;
}

/** How many items a list has at first, and how many more each click shows. */
const STEP = 24;

/** The length of the list on this page. It is part of the address, so going back finds it again. */
export function listLength(): number {
	const length = Number(address.value.searchParams.get('show'));
	return Number.isInteger(length) && length > 0 ? length : STEP;
}

/** Loads the first `length` items of a list, or all if there are fewer. */
export async function loadList<Item>(
	length: number,
	loadPage: (page: { limit: number; cursor?: string | undefined }) => Promise<List<Item>>,
): Promise<List<Item>> {
	let list: List<Item> = { items: [] };
	do {
		// The shop returns at most 100 items at once.
		const limit = Math.min(100, length - list.items.length);
		const { items, nextCursor } = await loadPage({ limit, cursor: list.nextCursor });
		list = { items: [...list.items, ...items], nextCursor };
	} while (list.nextCursor !== undefined && list.items.length < length);
	return list;
}

/** Makes the list above it longer, and moves the focus to the first new item. */
export function ShowMore({ list }: { readonly list: List<unknown> | undefined }) {
	const length = list?.items.length ?? 0;
	const firstNew = useRef(-1);
	useLayoutEffect(() => {
		document.querySelectorAll<HTMLElement>('main li h2 a')[firstNew.current]?.focus();
		firstNew.current = -1;
	}, [length]);
	if (list?.nextCursor === undefined) return null;
	const more = (): void => {
		firstNew.current = length;
		const longer = new URL(address.peek());
		longer.searchParams.set('show', String(length + STEP));
		go(longer, { replace: true, keepScroll: true });
	};
	return (
		<button type="button" class="button more" onClick={more}>
			Show more
		</button>
	);
}
