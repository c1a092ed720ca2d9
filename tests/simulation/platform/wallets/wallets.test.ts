import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./wallets.sim.ts'), { seeds: 4, jobs: 1 });
