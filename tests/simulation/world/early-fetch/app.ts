import { app, contract, service } from 'flotilla';
import { z } from 'zod';

export const Rates = contract('rates', {
	version: 1,
	queries: { first: { output: z.string() }, latest: { output: z.string() } },
});

const fetchRate = (): Promise<string> =>
	fetch('https://rates.example').then(
		(response) => response.text(),
		(error: Error) => String(error.cause),
	);

/** Asks another server as soon as it exists, like a schedule that is due while other machines still start. */
const rates = service(Rates, {}, () => {
	const first = fetchRate();
	return { queries: { first: () => first, latest: fetchRate } };
});

const exchange = app('exchange', [rates]);
export default exchange;
