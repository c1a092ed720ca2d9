import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./rewinds.sim.ts'), { seeds: 2, jobs: 1 });
