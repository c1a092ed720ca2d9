import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./desk.sim.ts'), {
	seeds: process.env.FLOTILLA_FULL ? 100 : 1,
	strict: true,
});
