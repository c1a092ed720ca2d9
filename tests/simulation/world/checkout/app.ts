import { app, contract, service } from 'flotilla';
import { z } from 'zod';

const Sale = z.object({ id: z.string() });

export const Checkout = contract('checkout', {
	version: 1,
	commands: {
		pay: {
			input: Sale,
			output: z.object({ receipt: z.string() }),
			idempotent: true,
			timeoutMs: 5_000,
		},
	},
});

const checkout = service(Checkout, () => ({
	commands: {
		pay: async ({ id }, { signal }) => {
			const response = await fetch('https://pay.example/charges', {
				method: 'POST',
				headers: { 'idempotency-key': id },
				body: JSON.stringify({ minor: 1_200 }),
				signal,
			});
			if (!response.ok) throw new Error(`${response.url} returned ${response.status}`);
			return (await response.json()) as { receipt: string };
		},
	},
}));

export default app('checkout', [checkout]);
