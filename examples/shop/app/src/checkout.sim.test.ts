import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./checkout.sim.ts'), { seeds: 3, jobs: 1 });
