import { linkTo } from '../state/location.ts';
import { pages } from './pages.ts';

/** `g` and a letter open a page, `/` goes to the search, `j` and `k` to the next and the previous row. */
export function listenForShortcuts(): () => void {
	let previous = '';
	const onKey = (event: KeyboardEvent): void => {
		const { key, ctrlKey, metaKey, altKey, target } = event;
		if (ctrlKey || metaKey || altKey || (target as Element).closest('input, select, dialog'))
			return;
		const page = previous === 'g' && pages.find((one) => one.key === key);
		previous = key;
		if (page) location.hash = linkTo(page.name);
		else if (key === '/') document.querySelector<HTMLElement>('input[type=search]')?.focus();
		else if (key === 'j' || key === 'k') focusRow(key === 'j' ? 1 : -1);
		else return;
		event.preventDefault();
	};
	addEventListener('keydown', onKey);
	return () => removeEventListener('keydown', onKey);
}

function focusRow(step: number): void {
	const controls = 'a, button, summary';
	const rows = [...document.querySelectorAll(`:is(tbody tr, .log-line):has(${controls})`)];
	const place = rows.findIndex((row) => row.contains(document.activeElement));
	rows[place + step]?.querySelector<HTMLElement>(controls)?.focus();
}
