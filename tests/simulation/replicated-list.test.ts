import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./replicated-list.sim.ts'), { seeds: 2, jobs: 1 });
