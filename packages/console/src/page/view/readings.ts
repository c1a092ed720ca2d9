/** Converts the typed text of a filter. */
export interface Reading {
	/** Returns the value for the address, or `undefined` if the text is not understood. */
	readonly read: (text: string) => string | undefined;
	/** Shown below a text that is not understood. */
	readonly advice: string;
}

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, min: 60_000 };

export const milliseconds: Reading = {
	read: (text) => {
		const [, amount, unit = 'ms'] = /^(\d*\.?\d+) *(ms|s|min)?$/.exec(text.toLowerCase()) ?? [];
		return amount && String(Number((Number(amount) * (UNITS_MS[unit] as number)).toFixed(3)));
	},
	advice: 'Type a duration such as 250, 250ms or 1.5s.',
};

const hexadecimal = (digits: RegExp, advice: string): Reading => ({
	read: (text) => (digits.test(text) ? text.toLowerCase() : undefined),
	advice,
});

export const traceIdStart = hexadecimal(/^[\da-f]{1,32}$/i, 'Type up to 32 hexadecimal digits.');
export const wholeTraceId = hexadecimal(/^[\da-f]{32}$/i, 'Type all 32 hexadecimal digits.');
