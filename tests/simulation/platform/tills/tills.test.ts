import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./tills.sim.ts'), { seeds: 3, jobs: 1 });
