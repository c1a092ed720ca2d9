import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./replicated-list.sim.ts'), { seeds: 3, jobs: 1 });
