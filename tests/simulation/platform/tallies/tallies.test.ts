import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./tallies.sim.ts'), { seeds: 3, jobs: 1 });
