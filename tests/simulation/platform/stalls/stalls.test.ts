import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./stalls.sim.ts'), { seeds: 4, jobs: 1 });
