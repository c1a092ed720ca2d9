import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./ledger.sim.ts'), { seeds: 2, jobs: 1 });
