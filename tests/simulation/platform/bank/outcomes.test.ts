import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./outcomes.sim.ts'), { seeds: 3, jobs: 1 });
