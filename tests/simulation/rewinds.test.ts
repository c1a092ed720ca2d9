import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./rewinds.sim.ts'), { seeds: 3, jobs: 1 });
