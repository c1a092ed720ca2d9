import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./crowd.sim.ts'), { seeds: 2, jobs: 1 });
