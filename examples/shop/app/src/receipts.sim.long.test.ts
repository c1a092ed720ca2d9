import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./receipts.sim.ts'), { seeds: 3, jobs: 1 });
