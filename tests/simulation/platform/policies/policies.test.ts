import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./policies.sim.ts'), { seeds: 5, jobs: 1 });
