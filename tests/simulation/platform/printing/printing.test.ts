import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./printing.sim.ts'), { seeds: 3, jobs: 1 });
