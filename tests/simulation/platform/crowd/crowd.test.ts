import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./crowd.sim.ts'), {
	seeds: process.env.FLOTILLA_FULL ? 2 : 1,
	jobs: 1,
});
