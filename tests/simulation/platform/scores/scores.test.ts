import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./scores.sim.ts'), { seeds: 2, jobs: 1 });
