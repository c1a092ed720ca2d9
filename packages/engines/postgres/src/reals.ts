import { isSameDecimal } from 'flotilla/internal';

const single = new Float32Array(1);
const bitsOfSingle = new Uint32Array(single.buffer);

const INFINITY_BITS = 0x7f_80_00_00;
const FRACTION_BITS = 23;

/** Whether the server prints a `real` as this decimal, so that the decimal returns unchanged. */
export function fitsReal(text: string): boolean {
	const number = Number(text);
	if (number === 0) return isSameDecimal(text, '0');
	single[0] = Math.abs(number);
	const nearest = bitsOfSingle[0] as number;
	// The text was rounded twice, which may end at the neighbour of the server's value.
	return [nearest, nearest - 1, nearest + 1].some(
		(bits) =>
			bits > 0 &&
			bits < INFINITY_BITS &&
			isSameDecimal(text, `${number < 0 ? '-' : ''}${printed(bits)}`),
	);
}

/**
 * Prints a positive `real` as the server does: with the fewest digits that are nearer to it than to its neighbours. It takes
 * the nearer of two such decimals, and then the even one.
 */
function printed(bits: number): string {
	const biased = bits >>> FRACTION_BITS;
	const fraction = bits % 2 ** FRACTION_BITS;
	// In quarters of the last place, the value and the midpoints to its neighbours are integers.
	const exponent = Math.max(biased, 1) - 127 - FRACTION_BITS - 2;
	const quarter = exponent < 0 ? 5n ** BigInt(-exponent) : 2n ** BigInt(exponent);
	const value = 4n * BigInt(biased === 0 ? fraction : fraction + 2 ** FRACTION_BITS) * quarter;
	const low = value - (fraction === 0 && biased > 1 ? 1n : 2n) * quarter;
	const high = value + 2n * quarter;
	for (let unit = 10n ** BigInt(String(high).length - 1); ; unit /= 10n) {
		const rest = value % unit;
		const [down, up] = [value - rest, value - rest + unit];
		const isUpNearer = 2n * rest === unit ? (up / unit) % 2n === 0n : 2n * rest > unit;
		const found = (isUpNearer ? [up, down] : [down, up]).find((one) => low < one && one < high);
		if (found !== undefined) return `${found}e${Math.min(exponent, 0)}`;
	}
}
