const threeDigits = new Intl.NumberFormat('en', { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const day = new Intl.DateTimeFormat('en', { month: 'short', day: 'numeric' });

const TIME_UNITS = [
	[86_400_000, 'd'],
	[3_600_000, 'h'],
	[60_000, 'min'],
	[1_000, 's'],
	[1, 'ms'],
] as const;

/** `420 µs`, `12.3 ms`, `1.5 min`. */
export function duration(ms: number): string {
	if (ms <= 0) return '0';
	const [size, unit] = TIME_UNITS.find(([least]) => ms >= least) ?? [0.001, 'µs'];
	return `${threeDigits.format(ms / size)} ${unit}`;
}

/** `0.03`, `12.3`, `4.5K`. */
export function amount(value: number): string {
	if (value > 0 && value < 0.005) return '<0.01';
	return compact.format(Math.round(value * 100) / 100);
}

export const rate = (perSecond: number): string => `${amount(perSecond)}/s`;
export const percent = (share: number): string => `${amount(share * 100)} %`;
export const bytes = (size: number): string => `${threeDigits.format(size / 1e6)} MB`;
export const count = (value: number): string => whole.format(value);

/** `1 span`, `10,000 spans`. */
export function counted(value: number, one: string, many = `${one}s`): string {
	return `${count(value)} ${value === 1 ? one : many}`;
}

/** The local time, with its day unless that is today. */
export function time(ms: number): string {
	const date = new Date(ms);
	const clock = date.toTimeString().slice(0, 8);
	return date.toDateString() === new Date().toDateString()
		? clock
		: `${day.format(date)}, ${clock}`;
}

export function exactTime(ms: number): string {
	return `${time(ms)}.${String(Math.floor(ms % 1_000)).padStart(3, '0')}`;
}
