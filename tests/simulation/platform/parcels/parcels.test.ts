import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./parcels.sim.ts'), { seeds: 3, jobs: 1 });
