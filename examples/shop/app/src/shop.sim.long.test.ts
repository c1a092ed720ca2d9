import { simTests } from '@flotilla/simulator';

const seeds = process.env.FLOTILLA_FULL ? 4 : 2;

simTests(import.meta.resolve('./shop.sim.ts'), { seeds, jobs: 1 });
