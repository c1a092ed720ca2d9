import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./saas.sim.ts'), { seeds: 1, jobs: 1 });
