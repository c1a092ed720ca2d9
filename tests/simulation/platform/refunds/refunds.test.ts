import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./refunds.sim.ts'), { seeds: 3, jobs: 1 });
