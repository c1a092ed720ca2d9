import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./overtaking.sim.ts'), {
	seeds: process.env.FLOTILLA_FULL ? 200 : 4,
	jobs: 1,
});
