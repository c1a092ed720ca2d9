import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./replicated-list.sim.ts'), { seeds: 1, jobs: 1 });
