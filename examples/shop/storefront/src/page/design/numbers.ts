/** `undefined` stands for the languages of the browser. */
const asMoney = new Intl.NumberFormat(undefined, { style: 'currency', currency: 'EUR' });
const asMoment = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });
const asTime = new Intl.DateTimeFormat(undefined, {
	hour: 'numeric',
	minute: 'numeric',
	second: 'numeric',
	fractionalSecondDigits: 3,
});

/** `€18.90`, from cents */
export function money(amountMinor: number): string {
	return asMoney.format(amountMinor / 100);
}

/** `1 item`, `3 items` */
export function counted(number: number, noun: string): string {
	return `${number} ${noun}${number === 1 ? '' : 's'}`;
}

/** `Dec 17, 2026, 9:49 PM`, from an ISO 8601 text */
export function moment(iso: string): string {
	return asMoment.format(new Date(iso));
}

/** `9:49:03.250 PM`, from an ISO 8601 text */
export function preciseTime(iso: string): string {
	return asTime.format(new Date(iso));
}

/** `Sold out`, `Only 3 left`, `In stock` */
export function stock(available: number): string {
	if (available === 0) return 'Sold out';
	return available <= 10 ? `Only ${available} left` : 'In stock';
}

/** Warns of an order above the stock. It is not forbidden: the stock may have changed in the meantime. */
export function stockProblem(available: number, quantity: number): string {
	return quantity > available ? `${stock(available)}. The shop will reject the whole order.` : '';
}
