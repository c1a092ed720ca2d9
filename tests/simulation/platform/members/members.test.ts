import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./members.sim.ts'), { seeds: 3, jobs: 1 });
