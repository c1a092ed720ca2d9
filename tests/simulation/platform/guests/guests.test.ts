import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./guests.sim.ts'), { seeds: 3, jobs: 1 });
