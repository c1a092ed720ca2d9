import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./levels.sim.ts'), { seeds: 2, jobs: 1 });
