import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./wallets.sim.ts'), { seeds: 2, jobs: 1 });
