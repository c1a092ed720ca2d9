/** Far apart, and none is the red of failures. */
const HUES = [255, 165, 305, 75, 210, 130, 345, 280, 100, 190];

const hues = new Map<string, number>();

/** The colour of a service or a series, on light and on dark ground. A name keeps it until the page is closed. */
export function colourOf(name: string): string {
	if (!hues.has(name)) hues.set(name, hues.size);
	return colourAt(hues.get(name) ?? 0);
}

export function colourAt(place: number): string {
	return `oklch(0.68 0.135 ${HUES[place % HUES.length]})`;
}

export const FAILURE_COLOUR = 'oklch(0.63 0.21 25)';
