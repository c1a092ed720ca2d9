import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./seats.sim.ts'), { seeds: 2, jobs: 1 });
