import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./trips.sim.ts'), { seeds: 4, jobs: 1 });
