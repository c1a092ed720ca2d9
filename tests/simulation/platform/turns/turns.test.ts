import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./turns.sim.ts'), { seeds: 2, jobs: 1 });
