import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { catalogueAddress } from '../catalogue/catalogue-view.tsx';
import { address, go } from './navigation.ts';

/** The pause in typing after which the search starts. */
const DEBOUNCE_MS = 150;

/**
 * Searches while the customer types. The search is part of the address, so it survives a reload.
 */
export function SearchBox() {
	const { pathname, searchParams } = address.value;
	const { query = '', category = '' } = Object.fromEntries(searchParams);
	const [typed, setTyped] = useState(query);
	const lastSearch = useRef(query);

	// Going back shows the earlier search. The field's own searches leave the text as it is.
	useLayoutEffect(() => {
		if (query !== lastSearch.current) setTyped(query);
		lastSearch.current = query;
	}, [query]);

	useLayoutEffect(() => {
		const timer = setTimeout(() => {
			const wanted = typed.trim();
			if (wanted === query) return;
			lastSearch.current = wanted;
			go(catalogueAddress({ query: wanted, category }), { replace: pathname === '/' });
		}, DEBOUNCE_MS);
		return () => clearTimeout(timer);
	}, [typed]);

	return (
		<search>
			<input
				type="search"
				aria-label="Search products"
				placeholder="Search products"
				maxLength={100}
				value={typed}
				onInput={({ currentTarget }) => setTyped(currentTarget.value)}
			/>
		</search>
	);
}
