import { money } from './numbers.ts';

/** A part of a total. */
export function Amount({
	label,
	amountMinor,
}: {
	readonly label: string;
	readonly amountMinor: number;
}) {
	return (
		<p class="between">
			<span>{label}</span>
			<span class="price">{money(amountMinor)}</span>
		</p>
	);
}
