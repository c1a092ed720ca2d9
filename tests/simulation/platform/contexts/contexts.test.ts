import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./contexts.sim.ts'), { seeds: 2, jobs: 1 });
