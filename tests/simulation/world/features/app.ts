import { app, contract, service } from 'flotilla';
import { feature } from 'flotilla/feature';
import { z } from 'zod';

interface ClickCounter {
	add(): void;
	/** The clicks of the instance with that name. */
	of(instance: string): Promise<number>;
}

/** Counts in the memory of each instance. */
const counter = feature({
	name: 'counter',
	create({ peers }) {
		let count = 0;
		const clicks: ClickCounter = {
			add: () => void count++,
			of: async (instance) =>
				(await peers.request({ service: 'clicks', instance }, 'count', ''))[0] ?? 0,
		};
		return { handlers: { count: () => Uint8Array.of(count) }, environmentOf: () => ({ clicks }) };
	},
});

export const Clicks = contract('clicks', {
	version: 1,
	queries: { of: { input: z.object({ instance: z.string() }), output: z.int() } },
	commands: { click: { idempotent: true } },
});

const clicks = service(Clicks, { uses: [counter] }, ({ clicks }) => ({
	queries: { of: ({ instance }) => clicks.of(instance) },
	commands: { click: () => clicks.add() },
}));

export default app('counting', [clicks]);
