import { setTimeout } from 'node:timers/promises';
import type { Feature } from 'flotilla';
import { type FeatureInstance, feature } from 'flotilla/feature';

const DELAY_MS = 500;

/** Lets the fault `delay` hold back each call that runs in this process. Like a cut, it ends unless it is renewed. */
export const callDelay: Feature = feature({ name: 'callDelay', create });

function create(): FeatureInstance {
	let untilMs = 0;
	return {
		middleware: (_, next) =>
			performance.now() < untilMs ? setTimeout(DELAY_MS).then(next) : next(),
		admin: async () => {
			const [{ administer }, { DelayAdmin, FAULT_TTL_MS }] = await Promise.all([
				import('flotilla/admin'),
				import('./drill-contracts.ts'),
			]);
			return administer(DelayAdmin, {
				commands: {
					set: ({ active }) => {
						untilMs = active ? performance.now() + FAULT_TTL_MS : 0;
						return { active };
					},
				},
			});
		},
	};
}
