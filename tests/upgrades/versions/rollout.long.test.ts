import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./rollout.sim.ts'), { seeds: 4, jobs: 1 });
