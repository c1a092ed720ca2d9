const PATHS = {
	map: 'M2 9h6v6H2zM16 3h6v6h-6zM16 15h6v6h-6zM8 12h4M16 6h-4v12h4',
	traces: 'M3 5h13M7 10h14M9 15h6M13 20h6',
	logs: 'M4 6h1M9 6h11M4 12h1M9 12h11M4 18h1M9 18h7',
	metrics: 'M3 3v18h18M7 15l4-5 4 3 5-7',
	processes: 'M3 4h18v6H3zM3 14h18v6H3zM7 7h1M7 17h1',
	work: 'M3 13l3-8h12l3 8v6H3zM3 13h5l2 3h4l2-3h5',
	alerts: 'M4 17h16l-2-3V9A6 6 0 0 0 6 9v5zM10 21h4',
	runs: 'M4 8h15l-4-4M20 16H5l4 4',
	faults: 'M13 2 4 14h7l-1 8 10-12h-7z',
	mesh: 'M12 3l8 3v6c0 5-4 8-8 9-4-1-8-4-8-9V6zM9 12l2 2 4-4',
	audit: 'M5 3h14v18H5zM9 8h6M9 12h6M9 16h3',
	scheme: 'M20 14A8 8 0 1 1 10 4a7 7 0 0 0 10 10z',
	message: 'M3 5h18v14H3zM3 7l9 7 9-7',
	chevron: 'M9 6l6 6-6 6',
	boat: 'M11 3v13H3zM14 7l7 9h-7zM3 19h18l-2 3H5z',
} as const;

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { readonly name: IconName }) {
	return (
		<svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
			<path d={PATHS[name]} />
		</svg>
	);
}
