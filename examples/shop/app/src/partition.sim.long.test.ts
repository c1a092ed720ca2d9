import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./partition.sim.ts'), { seeds: 1, jobs: 1 });
