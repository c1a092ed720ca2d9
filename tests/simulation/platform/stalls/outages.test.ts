import { simTests } from '@flotilla/simulator';

simTests(import.meta.resolve('./outages.sim.ts'), { seeds: 4, jobs: 1 });
