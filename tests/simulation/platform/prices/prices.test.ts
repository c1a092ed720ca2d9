import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./prices.sim.ts'), { seeds: 3, jobs: 1 });
